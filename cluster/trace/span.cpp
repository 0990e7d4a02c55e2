#include <troupe/cluster/trace/span.hpp>

#include <algorithm>
#include <utility>

namespace troupe::tracing {

span::span(tracer& to, trace_context& context, operation kind,
           std::string_view region, std::string_view type)
    : tracer_(&to),
      record_{context ? context.child(to.random())
                      : trace_context::new_trace(to.random(), to.random(),
                                                 to.random()),
              std::string{context.span_id()},
              kind,
              std::string{region},
              std::string{type},
              to.now()} {
  context = record_.context;
}

void span::end(errc result) const {
  auto finished = record_;
  finished.ended = std::max(tracer_->now(), finished.began);
  finished.result = result;
  tracer_->record(std::move(finished));
}

} // namespace troupe::tracing
