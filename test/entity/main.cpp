// A node of recorders and articles for the scripts of this folder.
#include <filesystem>
#include <iostream>

#include <test/entity_catalog.hpp>
#include <test/entity_probe.hpp>

struct absent : troupe::entity<absent, probe::Record> {
  static constexpr auto name = "absent";
  using api = troupe::messages<probe::Note>;
  void on(const probe::Note&) {}
};

struct sender : troupe::entity<sender, probe::Record> {
  static constexpr auto name = "sender";
  using api = troupe::messages<probe::Note>;
  void on(const probe::Note& note) { send<absent>(key(), note); }
};

struct text {
  std::size_t apply(const probe::Note& m) { return (all += m.from()).size(); }
  std::string save() const { return all; }
  void load(const std::string& saved) { all = saved; }

  std::string all;
};

struct diary : troupe::entity<diary, text> {
  static constexpr auto name = "diary";
  using api = troupe::messages<probe::Note>;
  probe::Count on(const probe::Note& note) {
    probe::Count count;
    count.set_steps(persist(note));
    return count;
  }
};

int main(int argc, char** argv) {
  std::optional<probe::broken_handlers> broken;
  return troupe::run(argc, argv, [&](troupe::program& app) {
    app.host<probe::recorder>({app.setting("region.partitions", 4u)});
    if (auto partitions = app.setting("articles", 0u); partitions > 0)
      app.host<probe::article>({partitions});
    if (app.setting("mirror", false))
      app.mirror<probe::article>("copy", [](auto&) {
        if (std::filesystem::exists("outage"))
          throw std::runtime_error{"the destination is down"};
      });
    if (app.setting("sender", false))
      app.host<sender>({1});
    if (app.setting("diaries", false))
      app.host<diary>({1});
    if (app.setting("broken", false))
      broken.emplace();
    app.on_event([](const troupe::event& event) {
      if (event.kind() == troupe::proto::EVENT_KIND_PARTITION_STARTED)
        std::cout << "started " + std::to_string(event.epoch()) + '\n'
                  << std::flush;
    });
    if (auto key = app.setting("last_words", ""); !key.empty())
      app.on_start([&app, key] {
        app.call<probe::recorder>(key, probe::step(0)).get().value();
        for (int i = 1; i < 100; ++i)
          app.tell<probe::recorder>(key, probe::step(i));
        app.stop();
      });
  });
}
