#include <troupe/actors/entity/outbox_driver.hpp>

#include <utility>

namespace troupe::entities {

outbox_driver::outbox_driver(host& of, entity_runtime& runtime,
                             outbox_link_ptr link)
    : host_(of), runtime_(runtime), link_(std::move(link)) {
  runtime_.add_link(link_);
}

void outbox_driver::take_acknowledgements() {
  if (host_.data().window().empty() && !host_.limiter().has_marks())
    return;
  auto taken = link_->take_acknowledgements();
  for (auto number : taken.numbers)
    host_.sender().withdraw(number);
  for (auto& [receiver, found] : taken.pressures) {
    auto& [to, key, type] = receiver;
    host_.limiter().reported({.to = to, .key = key, .type = type},
                             std::move(found));
  }
}

void outbox_driver::take_results() {
  for (bool more = host_.takes_results(); more; more = host_.count_work()) {
    auto result = link_->take_result();
    if (!result)
      break;
    outcome of_request{result->code, result->type, result->bytes};
    if (host_.jobs().request_ended(result->number,
                                   result->is == result->paused
                                       ? std::nullopt
                                       : std::optional{of_request}))
      continue;
    if (result->is == result->succeeded)
      host_.effect_finished(result->number, result->type, result->bytes);
    else if (result->is == result->failed)
      host_.effect_returned(result->number, result->bytes);
    else
      host_.effect_returned(result->number, std::nullopt);
  }
}

std::optional<sequence> outbox_driver::end_step() {
  publish();
  if (host_.limiter().has_marks())
    runtime_.dispatch(link_, host_.limiter().take_probes());
  if (host_.data().window().empty())
    return std::nullopt;
  auto& queues = host_.data().queues();
  if (queues.total_of(queue_kind::unsent).items > 0
      || queues.total_of(queue_kind::waiting_jobs).items > 0
      || queues.total_of(queue_kind::external).items
             > host_.data().jobs().count())
    link_->await_acknowledgement();
  auto last = host_.last_sent();
  return std::exchange(announced_, last) != last ? std::optional{last}
                                                 : std::nullopt;
}

void outbox_driver::publish() {
  constexpr auto relaxed = std::memory_order_relaxed;
  auto& data = host_.data();
  if (runtime_.is_simulated)
    link_->is_idle = host_.is_idle();
  link_->stored_bytes.store(data.bytes(), relaxed);
  link_->stored_bytes_max.store(data.bytes_max(), relaxed);
  link_->parked_entities.store(data.queues().total_of().parked_queues, relaxed);
  if (auto count = data.views().all().size();
      count != link_->view_count.load(relaxed)) {
    link_->view_count = count;
    runtime_.views().start();
  }
  if (auto version = data.pauses_version();
      std::exchange(pauses_version_, version) != version)
    link_->set_pauses(data.pauses());
  if (auto& found = host_.findings().result(); found != findings_)
    link_->set_findings(findings_ = found);
}

} // namespace troupe::entities
