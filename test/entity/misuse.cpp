// Each mistake must fail to compile with the text in its comment. Without
// MISTAKES the file is valid, and SLIPS adds only warnings. Run by
// compile_errors.py.
#include <test/protos/probe.pb.h>
#include <troupe/entity.hpp>

using namespace probe;

struct correct : troupe::entity<correct, Record> {
  static constexpr auto name = "correct";
  using api = troupe::messages<Step, Read>;
  using internal = troupe::messages<Note>;
  troupe::reply<void> on(const Step&) { return {}; }
  void on(const Read&) const {
#ifdef MISTAKES
    edit(); // error: const
#endif
  }
  void on(const Note&) {
#ifdef MISTAKES
    send<correct>("k", Ring{}); // error: does not accept this message type
    send<correct>("k", Step{}); // error: rejection of a one-way message
    perform(Work{});            // error: `effects` list
    state().add_steps(1);       // error: const
#endif
  }
};

struct with_member : troupe::entity<with_member, Record> {
  static constexpr auto name = "with_member";
  int balance = 0;
};

struct without_handler : troupe::entity<without_handler, Record> {
  static constexpr auto name = "without_handler";
  using api = troupe::messages<Step>;
};

struct awaiting : troupe::entity<awaiting, Record> {
  static constexpr auto name = "awaiting";
  using api = troupe::messages<Step>;
  troupe::task<Count> on(const Step&);
};

struct careless : troupe::entity<careless, Record> {
  static constexpr auto name = "careless";
  using api = troupe::messages<Step, Read>;
  // Its body must not be checked with another type.
  static auto on(auto cx, const Read&) -> troupe::task<void> {
    auto erased = co_await cx.template erase<correct>("k");
    erased.ignore();
  }
#ifdef SLIPS
  void on(const Note&) {
  } // warning: neither its `api` nor
#endif
  troupe::reply<void> on(const Step&) {
#ifdef SLIPS
    troupe::reject{"no"}; // warning: return or throw the rejection
#endif
    return {};
  }
};

struct tally {
  void apply(const Step&);
  Record save() const;
  void load(const Record&);
};

struct with_object : troupe::entity<with_object, tally> {
  static constexpr auto name = "with_object";
  using api = troupe::messages<Step, Read>;
  void on(const Step& m) {
    persist(m);
#ifdef MISTAKES
    edit();           // error: only events change an object
    state().apply(m); // error: const
    persist(Note{});  // error: with a public apply
#endif
  }
  void on(const Read&) const {
#ifdef MISTAKES
    persist(Step{}); // error: a const handler cannot persist
#endif
  }
};

#ifdef MISTAKES
auto write_through(troupe::read_context cx) {
  return cx.call<correct>("k", Step{}); // error: only const handlers
}
#endif

void set_up(troupe::program& app) {
  app.host<correct>();
  app.host<careless>();
  app.host<with_object>();
#ifdef MISTAKES
  app.tell<correct>("k", Count{}); // error: does not accept this message type
  app.tell<correct>("k", Note{});  // error: `internal` list
  app.host<with_member>();         // error: must have no data members
  app.host<without_handler>();     // error: needs exactly one public handler
  app.host<awaiting>();            // error: only a procedure can co_await
  app.mirror<with_object>("m", [](auto&) {}); // error: need a plain protobuf
#endif
}
