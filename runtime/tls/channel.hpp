#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/runtime/tls/handles.hpp>

namespace troupe::tls {

class credentials;

/// One end of a TLS connection without its socket: sealed bytes on one side,
/// the owner's on the other.
///
/// In:      what a socket has read; what is to be sent.
/// Out:     the owner's bytes, sealed ones to write, in order.
/// Errors:  `failed`, and then `trouble` says why, if it was not the end.
/// Threads: one reads, one writes at a time, and both may at once: OpenSSL
///          takes one thread at a time, which waits here for one record, some
///          microseconds.
class channel {
public:
  enum class status : std::uint8_t { ready, more, failed };

  /// Records under one key; AES-GCM is good for 2^24.5 of full size.
  static constexpr std::uint32_t records_per_key = 1u << 23;

  /// A session that knows which side it is.
  explicit channel(session_ptr session,
                   std::uint32_t key_records = records_per_key);
  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;

  /// Room for what the socket reads next, after all of the last was taken.
  std::span<char> room();
  void arrived(std::size_t count) { end_ = count; }

  /// Goes on with the handshake; `more`: after more has arrived. Who dials is
  /// through only when the other side has said something: in TLS 1.3 it may
  /// refuse our certificate after its own part of the handshake. If nothing is
  /// said there before we speak (`speaks_first`), that shows in `open`.
  status shake_hands(bool speaks_first = false);

  /// The owner's next bytes; `more`: all that arrived is read.
  status open(std::span<char> to, std::size_t& count);

  /// Appends them, in records as full as can be, to what is to be written.
  void seal(std::span<const std::string_view> parts);

  /// Seals that nothing follows.
  void end();

  /// What is sealed and was not written yet; it is gone here.
  std::string take();

  /// Writes that to a socket as far as it takes it at once. True: all of it.
  /// If it fails, whoever reads from the socket sees why.
  bool write_to(int socket);

  /// Something is sealed and not written.
  bool is_behind() const { return sealed_any_ || !going_.empty(); }

  /// After the handshake: see `credentials::believes`.
  bool is_believed_by(const credentials& own);

  /// Why it failed, for people, without a subject: "does not speak TLS". Empty:
  /// the other side has closed it.
  std::string trouble();

private:
  static int on_write(BIO* x, const char* bytes, int count);
  static int on_read(BIO* x, char* to, int count);
  static long on_control(BIO* x, int what, long, void*);
  static const BIO_METHOD* method();

  void seal_record(const char* bytes, std::size_t count);
  void gather();
  status judge(int result);

  const std::uint32_t key_records_;
  std::uint32_t records_ = 0; // under this key
  std::unique_ptr<char[]> room_;
  std::size_t begin_ = 0; // in room_
  std::size_t end_ = 0;
  std::string going_;       // to the socket; who writes has it
  std::size_t written_ = 0; // of it

  std::mutex mutex_; // for what follows
  std::string sealed_;
  std::atomic<bool> sealed_any_{false}; // anything in it
  std::string trouble_;
  session_ptr session_;
};

} // namespace troupe::tls
