#include <troupe/runtime/http/api/feed_readers.hpp>

#include <memory>
#include <mutex>
#include <utility>

#include <troupe/cluster/protobuf_compat.hpp>

namespace troupe::http {

namespace {

/// The answers of all readers, in the order of their regions.
struct gathered {
  std::mutex mutex;
  std::vector<feed_row> rows;
  std::size_t awaited = 0;
};

} // namespace

void ask_reader(api_backend& backend, const feed::reader_region& of,
                const google::protobuf::Message& what,
                std::chrono::milliseconds timeout,
                callback<reader_status> done) {
  backend.messages().send({of.name(), partition_id{0}, type_name_of(what),
                           what.SerializeAsString(), send_mode::ask, timeout},
                          [done = std::move(done)](result<send_reply> x) {
                            if (!x)
                              return done(x.error());
                            reader_status out{x->node, {}};
                            (void)out.now.ParseFromString(x->payload);
                            done(std::move(out));
                          });
}

bool ask_readers(api_backend& backend, std::chrono::milliseconds timeout,
                 std::function<void(std::vector<feed_row>)> done) {
  auto into = std::make_shared<gathered>();
  for (auto& row : backend.view().regions())
    if (auto one = feed::reader_region::from(row.region))
      into->rows.push_back({std::move(*one), reader_status{}});
  auto count = into->awaited = into->rows.size();
  for (std::size_t i = 0; i < count; ++i)
    ask_reader(backend, into->rows[i].of, proto::GetFeed{}, timeout,
               [into, i, done](result<reader_status> x) {
                 std::unique_lock guard{into->mutex};
                 into->rows[i].said = std::move(x);
                 if (--into->awaited > 0)
                   return;
                 auto rows = std::move(into->rows);
                 guard.unlock();
                 done(std::move(rows));
               });
  return count > 0;
}

} // namespace troupe::http
