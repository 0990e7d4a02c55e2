#include "audience.hpp"

namespace firm {

// They are in both partitions, and in the child of the split.
constexpr int keys = 8;

static std::string stage_key(int number) {
  return "stage " + std::to_string(number % keys);
}

static void require(bool holds, const std::string& key,
                    const std::string& text) {
  if (!holds)
    throw violation{"streams", "subscription", text + " (" + key + ")"};
}

audience::audience(deployment& site) : site_(site) {
  site.on_start = [this](std::size_t node) { subscribe(node); };
  for (std::size_t node = 0; node < deployment::nodes; ++node)
    subscribe(node);
  pulse(0);
}

void audience::subscribe(std::size_t node) {
  std::erase_if(listeners_, [&](auto& one) {
    if (one->node == node)
      former_.push_back(one);
    return one->node == node;
  });
  for (int number = 0; number < keys; ++number) {
    auto one = listeners_.emplace_back(std::make_shared<listener>());
    one->node = node;
    one->key = stage_key(number);
    auto actor = site_.cluster.system(node).spawn([one]() -> caf::behavior {
      return {[one](const std::string&, const Pulse& m) {
                one->is_live ? one->publication(m.number() - 1, m.number())
                             : one->welcome(m.number());
              },
              [one](const std::string&, const troupe::gap&) { one->gap(); },
              [one](const std::string&, const troupe::unsubscribed& m) {
                one->end();
                one->refusal = m.why;
              }};
    });
    site_.cluster.via(node).subscribe<new_account>(actor, one->key, Follow{});
  }
}

void audience::pulse(int number) {
  if (auto node = number % deployment::nodes; site_.cluster.running(node))
    site_.cluster.via(node)
        .call<new_account>(stage_key(number), Pulse{})
        .timeout(1s)
        .then([](auto) {});
  site_.after(150ms, [=, this, is_pulsing = std::weak_ptr{is_pulsing_}] {
    if (!is_pulsing.expired())
      pulse(number + 1);
  });
}

bool audience::is_listening() const {
  return std::ranges::any_of(listeners_,
                             [](auto& one) { return one->is_live; });
}

// A subscriber may get a gap while its own node stops, so only the running
// nodes count.
void audience::expect_gaps() {
  for (auto& one : listeners_)
    require(expects_gaps_ || one->gaps == 0, one->key,
            "it has a gap without a crash");
  expects_gaps_ = true;
}

void audience::audit() {
  expect_gaps();
  is_pulsing_.reset();
  site_.cluster.run_for(5s);
  for (auto& one : former_)
    require(one->violation.empty(), one->key, one->violation);
  for (auto& one : listeners_) {
    require(one->violation.empty(), one->key, one->violation);
    auto books = site_.cluster.call<new_account>(one->key, Get{}).get();
    require(one->is_live && one->last == books->pulses(), one->key,
            "it lacks the last publication; " + one->refusal);
  }
  require(site_.subscribers("account") == listeners_.size(), "all keys",
          "the accounts list other subscribers");
}

} // namespace firm
