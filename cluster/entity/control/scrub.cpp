// Removes the copies of erased entities' data, or counts those that must stay.
//
// A page takes two calls. The first lists the entities that its records quote.
// The caller finds out which of them are erased, and names these in the second.
#include <set>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/entity_list.hpp>
#include <troupe/cluster/entity/host/control_call.hpp>

namespace troupe::entities {

namespace {

/// A record that may have data of these entities.
struct quoting_record {
  std::string key;
  std::string quoted;       // an `entity_list`
  bool has_unnamed = false; // it may quote others too
};

/// A position is the letter of a table and a key. Unfinished work comes first,
/// because it may turn into a recorded reply during the scrub.
class scrub_page {
public:
  static constexpr std::string_view letters = "GDJI";

  scrub_page(host_context& context, std::string_view from,
             std::string_view until)
      : context_(context), in_(static_cast<table>(from.at(0))) {
    std::size_t left = page_keys_max, bytes = 0;
    bool ends_here = !until.empty() && until[0] == from[0];
    context.data.paged(in_).scan(
        from.substr(1), ends_here ? until.substr(1) : "",
        [&](std::string_view key, std::string_view value) {
          if (left-- == 0 || bytes >= batch_bytes_max) {
            next = std::string{from[0]}.append(key);
            return false;
          }
          add(key, value);
          bytes += records.back().quoted.size();
          return true;
        });
    if (next.empty())
      next = ends_here ? until : letters.substr(letters.find(from[0]) + 1, 1);
  }

  table in() const { return in_; }

  std::vector<quoting_record> records;
  std::string next; // empty after the last page

private:
  void add(std::string_view key, std::string_view value) {
    quoting_record one{std::string{key}, {}};
    if (in_ == table::recorded)
      read_reply(value, one);
    else if (in_ == table::journals)
      read_journal(value, one);
    else
      read_step(value, one);
    records.push_back(std::move(one));
  }

  // A transaction's result has no type.
  void read_reply(std::string_view value, quoting_record& to) const {
    auto reply = reply_table::decode(value);
    if (reply.key.empty() && reply.bytes.empty())
      return;
    to.quoted = reply.quoted.value_or("");
    add_to_list(to.quoted, context_.type.name, reply.key);
    to.has_unnamed = !reply.quoted && reply.code == errc::none
                     && reply.type.empty() && has_content(reply.bytes);
  }

  void read_journal(std::string_view value, quoting_record& to) const {
    std::string_view rest = to.key, entity;
    read_fields(rest, entity);
    auto named = job_table::quoted_in(to.key, value);
    to.quoted = named.value_or("");
    to.has_unnamed = !named;
    add_to_list(to.quoted, context_.type.name, entity);
  }

  // A younger step began after the command. If its transaction did not, an
  // earlier step has the names.
  void read_step(std::string_view value, quoting_record& to) const {
    auto step = hold::from(value);
    auto now = context_.now.wall;
    if (step.since > now - scrub_age && step.since <= now)
      return;
    for (auto& one : transaction_plan::from(step.plan).steps)
      if (!one.region.empty())
        add_to_list(to.quoted, one.region, one.key);
  }

  host_context& context_;
  table in_;
};

bool is_local(host_parts& host, std::string_view region, std::string_view key) {
  return region == host.context.type.name && host.context.own().has(key);
}

bool is_position(std::string_view text) {
  return !text.empty() && scrub_page::letters.contains(text[0]);
}

// Each may have copies of erased entities, and ends soon.
bool must_wait(host_parts& host) {
  return !host.splits.is_settled() || host.data.jobs().is_erasing()
         || host.context.object_records.is_erasing();
}

void scrub(host_parts& host, scrub_page& page,
           const proto::ScrubReplies& request, proto::KeptCopies& kept) {
  const std::set erased(request.erased().begin(), request.erased().end());
  const std::set unchecked(request.unchecked().begin(),
                           request.unchecked().end());
  std::string counted_journal;
  for (auto& one : page.records) {
    bool quotes_erased = false, is_unsure = one.has_unnamed;
    each_in_list(one.quoted, [&](auto region, auto key) {
      quotes_erased |= is_local(host, region, key)
                           ? !host.data.states().find(key)
                           : erased.contains(entity_digest(region, key));
      is_unsure |=
          !unchecked.empty() && unchecked.contains(entity_digest(region, key));
    });
    if (!quotes_erased && !is_unsure)
      continue;
    if (page.in() == table::recorded && quotes_erased) {
      host.data.recorded().blank(one.key);
    } else if (page.in() == table::recorded) {
      kept.set_replies(kept.replies() + 1);
    } else if (page.in() != table::journals) {
      kept.set_steps(kept.steps() + 1);
    } else if (auto job = job_table::journal_of(one.key);
               job != counted_journal) {
      counted_journal = job;
      kept.set_jobs(kept.jobs() + 1);
    }
  }
  if (auto counted = 'J' + counted_journal;
      !counted_journal.empty() && page.next.starts_with(counted))
    page.next = prefix_end(counted);
}

} // namespace

control_reply list_quoted(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScrubReplies>(call);
  if (!request || !is_position(request->from()))
    return unknown_command;
  if (must_wait(host))
    return is_being_split;
  scrub_page page{host.context, request->from(), {}};
  proto::QuotedEntities reply;
  reply.set_until(page.next);
  std::set<std::uint64_t> listed;
  for (auto& one : page.records)
    each_in_list(one.quoted, [&](auto region, auto key) {
      if (!is_local(host, region, key)
          && listed.insert(entity_digest(region, key)).second)
        add_to_list(*reply.mutable_entities(), region, key);
    });
  return reply;
}

// Records that are newer than the first call cannot quote what was erased
// before it. The clients' cursors come first, and have the empty position.
control_reply scrub_replies(host_parts& host, const batch_item& call) {
  auto request = request_of<proto::ScrubReplies>(call);
  if (!request || !(request->from().empty() || is_position(request->from())))
    return unknown_command;
  if (must_wait(host))
    return is_being_split;
  proto::ScrubResult reply;
  if (request->from().empty()) {
    if (host.data.clients().scrub(host.context.now.wall, host.data.running))
      return is_being_split; // the caller repeats it for the next page
    reply.mutable_next()->assign(scrub_page::letters.substr(0, 1));
    return reply;
  }
  scrub_page page{host.context, request->from(), request->until()};
  scrub(host, page, *request, *reply.mutable_kept());
  reply.set_next(page.next);
  return reply;
}

control_reply has_state(host_parts& host, const batch_item& call) {
  return {errc::none, host.data.states().find(call.key) ? "y" : ""};
}

} // namespace troupe::entities
