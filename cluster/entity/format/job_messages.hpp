#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/batch.hpp>
#include <troupe/cluster/entity/format/write_format.hpp>

namespace troupe::proto {
class Job;
} // namespace troupe::proto

/// The calls of a job with a journal, and their replies, travel as messages.
namespace troupe::entities {

/// To the receiver, with a `batch_item` whose idempotency key is a
/// `reply_address`.
inline constexpr std::string_view job_call_type = "troupe/call";
/// To the job's entity, with a `job_reply`.
inline constexpr std::string_view job_reply_type = "troupe/reply";
/// A control call that follows a call, with the same address. It waits as that
/// one does, so its answer arrives after any real reply. [INV-JOB-2]
inline constexpr std::string_view probe_type = "troupe.ProbeCall";
/// The only answer that a probe gets.
inline constexpr outcome call_is_lost{
    errc::expired, {}, "the receiver has lost the call or its reply"};
/// Ends the wait of a call at its receiver, where no command can stop it.
inline constexpr outcome job_call_expired{
    errc::overloaded, {}, "the call has waited at its receiver for over 5 s"};

inline constexpr std::string_view job_failed_type = "troupe.JobFailed";
/// A serialized JobFailed.
std::string job_failure(const proto::Job& job, const outcome& why);

/// The error of a job whose call this node does not know.
std::string unknown_job_text(const proto::Job& job);

/// Is the same in each replay: a hash of the calling procedure, the receiver,
/// the type, and the number of earlier such calls.
enum class call_id : std::uint64_t {};

/// Which program has made a call, and with what. Both are 0 in the records of
/// version 0.3.
struct call_origin {
  std::uint32_t executable = 0;
  std::uint32_t payload = 0; // a hash; 0: the call's handler has failed
};

/// Names one attempt at one call. The views point into the decoded text.
struct reply_address {
  static constexpr char scope = 'J';

  std::string_view region; // of the entity that has started the job
  std::string_view key;
  std::string_view job;
  call_id call{};
  std::uint64_t attempt = 0; // unique in the job

  std::string text() const {
    return joined_fields(scope, region, key, job, call, attempt);
  }
  static reply_address from(std::string_view text) {
    reply_address to;
    char letter = 0;
    read_fields(text, letter, to.region, to.key, to.job, to.call, to.attempt);
    return to;
  }
};

inline bool is_from_job(const batch_item& call) {
  return call.idempotency_key.starts_with(reply_address::scope);
}

struct job_reply {
  std::string_view address;
  outcome result{};
  std::string_view quoted{}; // an `entity_list`, without the receiver

  std::string text() const {
    return joined_fields(address, result.code, result.type, result.bytes,
                         quoted);
  }
  static job_reply from(std::string_view text) {
    job_reply x;
    read_fields(text, x.address, x.result.code, x.result.type, x.result.bytes,
                x.quoted);
    return x;
  }
};

/// These and a region name the destination of a `node_request` that is no
/// effect. A query is a find, a scan or an `ask_all`.
inline constexpr std::string_view query_destination = "queries to ";
inline constexpr std::string_view ask_destination = "asks to ";
inline bool is_query_or_ask(std::string_view destination) {
  return destination.starts_with(query_destination)
         || destination.starts_with(ask_destination);
}

/// An effect, query or ask that a job awaits, and that its node performs. The
/// outbox entry has the payload.
struct node_request {
  call request;
  const effect* function = nullptr; // of an effect
  bool is_one_way = false;
  std::string job;
  std::string job_type; // by which an operator pauses it
  call_id id{};
  call_origin origin{};
};

} // namespace troupe::entities
