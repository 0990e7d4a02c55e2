#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include <troupe/cluster/entity/objects/object_environment.hpp>
#include <troupe/cluster/entity/store/object_table.hpp>
#include <troupe/cluster/user_code.hpp>

namespace troupe::entities {

/// A result of users' code, or the text of its exception.
template <class T>
using or_failure = std::expected<T, std::string>;

/// Runs the `load`, `apply` and `save` of objects outside handlers: at once, or
/// on another thread. A crash is blamed on the key. A failed read is no failure
/// of the object, and ends the partition.
class object_tasks {
public:
  object_tasks(object_environment& environment, object_table& table)
      : environment_(environment), table_(table) {}

  template <class F>
  auto run_here(std::string_view key, F work) -> or_failure<decltype(work())> {
    auto running = blame(key);
    if (environment_.is_blocked())
      return std::unexpected{blocked_text};
    return attempt(work);
  }

  /// Calls `done(or_failure<T>)` in a later step, unless `cancel_all` precedes.
  template <class F, class Done>
  void run_aside(std::string_view key, std::size_t bytes, F work, Done done) {
    struct shared {
      std::optional<F> work;
      or_failure<std::invoke_result_t<F&>> result;
      std::exception_ptr read_error{};
    };
    auto running = blame(key);
    auto task = std::make_shared<shared>(std::move(work),
                                         std::unexpected{blocked_text});
    if (environment_.is_blocked())
      task->work.reset();
    environment_.run_aside(
        bytes,
        [task] {
          try {
            if (task->work)
              task->result = attempt(*task->work);
          } catch (const storage_error&) {
            task->read_error = std::current_exception();
          }
          task->work.reset();
        },
        [task, done, alive = std::weak_ptr{alive_}] {
          if (alive.expired())
            return;
          if (task->read_error)
            std::rethrow_exception(task->read_error);
          done(std::move(task->result));
        });
  }

  /// The same for `work(stored_object)`, with the records as they are now.
  template <class F, class Done>
  void read_aside(const std::string& key, F work, Done done) {
    auto head = table_.head_of(key);
    table_.pin(key, head.number); // [INV-OBJECT-3]
    run_aside(
        key, head.cost(),
        [work, reader = std::make_unique<object_reader>(
                   key, head, table_.records, environment_.open_records())] {
          return work(reader->read());
        },
        [this, key, number = head.number, done](auto result) {
          table_.unpin(key, number);
          done(std::move(result));
        });
  }

  void cancel_all() { alive_ = std::make_shared<char>(); }

private:
  static constexpr const char* blocked_text =
      "its code has crashed two processes; see troupectl health";

  struct blamed_key {
    void operator()(user_call& call) const {
      call.enter("the object's load, apply or save");
      call.key = key;
      call.type = "object";
      call.is_blockable = true;
    }
    std::string_view key;
  };
  static user_code<blamed_key> blame(std::string_view key) {
    return user_code{blamed_key{key}};
  }

  template <class F>
  static auto attempt(F& work) -> or_failure<decltype(work())> try {
    return work();
  } catch (const storage_error&) {
    throw;
  } catch (const std::exception& error) {
    return std::unexpected{error.what()};
  } catch (...) {
    return std::unexpected{"it threw a value that is not a std::exception"};
  }

  object_environment& environment_;
  object_table& table_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

} // namespace troupe::entities
