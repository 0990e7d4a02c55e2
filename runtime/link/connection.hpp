#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/buffer.hpp>

#include <troupe/cluster/link/outbox.hpp>
#include <troupe/cluster/link/wire.hpp>
#include <troupe/runtime/link/protection.hpp>

namespace troupe::link {

class event_loop;
struct context;
struct reader;

/// One TCP connection that carries pieces, both ways.
///
/// In:      single frames of the handshake (`send`), batches asked from the
///          owner whenever the socket can take one.
/// Out:     pieces to the owner, as they come.
/// Errors:  `on_failed`, once, when the network or the peer ended it; never
///          after `close`.
/// Threads: the transport's thread; the duplicate may be written to from others
///          while no batch is under way here. If there are readers, one of them
///          waits for the socket, and offers the pieces to `on_shared_piece`.
///          At the first that is declined, the transport's thread continues
///          that read.
class connection : public std::enable_shared_from_this<connection> {
public:
  class owner {
  public:
    virtual void on_piece(connection& from, const piece& x) = 0;

    /// Whether the next reads may call `on_shared_piece`, until `close` or
    /// `end_sharing`.
    virtual bool shares_reading() { return false; }
    /// On a reader. False: nothing has changed, and `on_piece` must follow.
    virtual bool on_shared_piece(const piece&) { return false; }
    /// All pieces of one read were given, on a thread of this loop.
    virtual void on_burst(event_loop&) {}

    /// Fill `out`. False: nothing is to be written until the next `pump`.
    virtual bool on_writable(connection&, batch& out) {
      out.clear();
      return false;
    }

    /// Something else than a peer speaks. True: it was turned away in words of
    /// its own.
    virtual bool on_stranger(connection&, malformed_reason) { return false; }

    virtual void on_failed(connection& from,
                           std::optional<malformed_reason> why) = 0;

  protected:
    ~owner() = default;
  };

  connection(line x, context& in, owner& to);

  void set_owner(owner& to) { owner_ = &to; }
  void start();

  /// Writes the preamble, if this is the first, and then `frames`.
  void send(std::string frames);

  /// The same, and then ends our direction; what still comes is not looked at.
  void finish(std::string frames);

  /// The same for who knows no frames, nor the preamble. Nothing was sent yet.
  void turn_away(std::string answer);

  /// Ends the handshake. Without TLS, what follows has checksums.
  void begin_session();
  node_id via() const { return via_; }
  bool has_sums() const { return sums_; }

  /// Asks the owner for a batch unless a write is under way.
  void pump();

  /// For whoever writes in turns with us.
  socket_copy duplicate() { return socket_copy{socket_, seal_}; }
  bool sealed() const { return seal_ != nullptr; }

  /// Whether it is encrypted as connections are that begin under `x`.
  bool is_as_safe_as(const protection& x) const {
    return !x.dials_tls() || (seal_ && era_ == x.era);
  }

  /// Whether `x` lets nobody in who shows what the other side has shown.
  bool is_refused_by(const protection& x);

  /// Waits for the reader to finish its read.
  void end_sharing();
  /// No call of the owner follows.
  void close();
  bool closed() const { return closed_; }
  bool finishing() const { return finishing_; }
  bool writing() const { return writing_; }

  const std::string& remote() const { return remote_; }
  steady_clock::time_point heard() const { return heard_; }
  steady_clock::time_point sent() const { return sent_; }

  /// We ourselves were stopped for a while: the peer is not to blame.
  void forgive(steady_clock::time_point now) { heard_ = now; }

private:
  enum class taken : std::uint8_t { all, some, malformed, broken };

  void on_transport(auto task);
  void read();
  void begin_read();
  bool read_shared(std::size_t count);
  void on_read(error_code e, std::size_t count);
  void arrived(std::size_t count);
  void take();
  taken take_pieces(bool is_shared);
  void conclude(taken result);
  void write(std::span<const std::string_view> what);
  void write_rest();
  void on_written(std::size_t count);
  void fail(std::optional<malformed_reason> why);

  context& in_;
  reader* const reads_on_; // null: the transport's thread
  std::shared_ptr<void> reader_use_;
  /// Guards the next two, and is held while the reader uses the input.
  std::mutex mutex_;
  bool is_shared_ = false;
  tcp_socket socket_;
  std::shared_ptr<tls::channel> seal_; // none: plain
  const std::uint64_t era_;
  std::uint64_t judged_era_ = era_; // of the last protection that let it stay
  const node_id via_;
  owner* owner_;
  std::string remote_;
  frame_reader reader_;
  std::optional<piece> declined_; // by `on_shared_piece`
  std::string waiting_;           // of send
  std::string single_;            // under way, or sealed
  batch batch_;                   // under way
  std::vector<asio::const_buffer> buffers_;
  std::atomic<steady_clock::time_point> heard_;
  steady_clock::time_point sent_;
  bool sums_ = false;
  bool writing_ = false;
  bool finishing_ = false;
  bool closed_ = false;
};

} // namespace troupe::link
