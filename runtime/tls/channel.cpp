#include <troupe/runtime/tls/channel.hpp>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <sys/socket.h>

#include <openssl/err.h>

#include <troupe/runtime/tls/credentials.hpp>
#include <troupe/runtime/tls/trust.hpp>

namespace troupe::tls {

namespace {

constexpr std::size_t room_bytes = 64 << 10;
constexpr std::size_t record_bytes = SSL3_RT_MAX_PLAIN_LENGTH;

// More than this is given back when all is written: most links are idle.
constexpr std::size_t kept_bytes = 64 << 10;

} // namespace

// -- OpenSSL's side -----------------------------------------------------------

// BIO_meth_new(3). OpenSSL reads and writes under our mutex.
const BIO_METHOD* channel::method() {
  static const auto* made = [] {
    auto* x = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK,
                           "troupe channel");
    BIO_meth_set_write(x, on_write);
    BIO_meth_set_read(x, on_read);
    BIO_meth_set_ctrl(x, on_control);
    return x;
  }();
  return made;
}

int channel::on_write(BIO* x, const char* bytes, int count) {
  auto& self = *static_cast<channel*>(BIO_get_data(x));
  self.sealed_.append(bytes, static_cast<std::size_t>(count));
  self.sealed_any_ = true;
  return count;
}

int channel::on_read(BIO* x, char* to, int count) {
  auto& self = *static_cast<channel*>(BIO_get_data(x));
  BIO_clear_retry_flags(x);
  auto n = std::min(static_cast<std::size_t>(count), self.end_ - self.begin_);
  if (n == 0) {
    BIO_set_retry_read(x);
    return -1;
  }
  std::memcpy(to, self.room_.get() + self.begin_, n);
  self.begin_ += n;
  return static_cast<int>(n);
}

long channel::on_control(BIO*, int what, long, void*) {
  return what == BIO_CTRL_FLUSH ? 1 : 0;
}

// -- the owner's --------------------------------------------------------------

channel::channel(session_ptr session, std::uint32_t key_records)
    : key_records_(key_records), session_(std::move(session)) {
  auto* x = BIO_new(method());
  BIO_set_data(x, this);
  BIO_set_init(x, 1);
  SSL_set_bio(session_.get(), x, x); // takes it over
}

std::span<char> channel::room() {
  if (!room_)
    room_ = std::make_unique_for_overwrite<char[]>(room_bytes);
  begin_ = end_ = 0;
  return {room_.get(), room_bytes};
}

channel::status channel::shake_hands(bool speaks_first) {
  std::lock_guard guard{mutex_};
  auto& x = *session_;
  ERR_clear_error();
  auto result = SSL_do_handshake(&x);
  char ignored;
  if (result == 1 && !speaks_first && !SSL_is_server(&x))
    result = SSL_peek(&x, &ignored, 1);
  return result > 0 ? status::ready : judge(result);
}

channel::status channel::open(std::span<char> to, std::size_t& count) {
  std::lock_guard guard{mutex_};
  ERR_clear_error();
  auto result = SSL_read_ex(session_.get(), to.data(), to.size(), &count);
  return result > 0 ? status::ready : judge(result);
}

channel::status channel::judge(int result) {
  auto what = SSL_get_error(session_.get(), result);
  if (what == SSL_ERROR_WANT_READ)
    return status::more;
  if (what == SSL_ERROR_ZERO_RETURN)
    return status::failed;
  trouble_ = distrust_of(*session_);
  if (!trouble_.empty()) {
    trouble_ = "shows a certificate that " + trouble_;
    ERR_clear_error();
    return status::failed;
  }
  auto reason = ERR_GET_REASON(ERR_peek_last_error());
  switch (reason) {
  case SSL_R_HTTP_REQUEST:
  case SSL_R_WRONG_VERSION_NUMBER:
    trouble_ = "does not speak TLS";
    break;
  case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
    trouble_ = "shows no certificate";
    break;
  default:
    // What the other side said comes as such a reason, see SSL_R_* in
    // openssl/sslerr.h.
    trouble_ =
        reason > SSL_AD_REASON_OFFSET && reason < SSL_AD_REASON_OFFSET + 256
            ? meaning_of_alert(reason - SSL_AD_REASON_OFFSET)
            : last_error();
  }
  ERR_clear_error();
  return status::failed;
}

void channel::seal(std::span<const std::string_view> parts) {
  std::size_t all = 0;
  for (auto part : parts)
    all += part.size();
  {
    std::lock_guard guard{mutex_};
    sealed_.reserve(sealed_.size() + all
                    + (all / record_bytes + 1)
                          * SSL3_RT_MAX_ENCRYPTED_OVERHEAD);
  }
  std::array<char, record_bytes> together;
  std::size_t filled = 0;
  for (auto part : parts)
    while (!part.empty()) {
      if (filled == 0 && part.size() >= record_bytes) {
        seal_record(part.data(), record_bytes);
        part.remove_prefix(record_bytes);
        continue;
      }
      auto n = std::min(part.size(), record_bytes - filled);
      std::memcpy(together.data() + filled, part.data(), n);
      part.remove_prefix(n);
      filled += n;
      if (filled == record_bytes) {
        seal_record(together.data(), filled);
        filled = 0;
      }
    }
  if (filled > 0)
    seal_record(together.data(), filled);
}

// After a failure nothing is written, and whoever reads sees why.
void channel::seal_record(const char* bytes, std::size_t count) {
  std::lock_guard guard{mutex_};
  auto* x = session_.get();
  ERR_clear_error();
  if (++records_ > key_records_) {
    SSL_key_update(x, SSL_KEY_UPDATE_NOT_REQUESTED);
    records_ = 1;
  }
  std::size_t ignored = 0;
  if (SSL_write_ex(x, bytes, count, &ignored) != 1)
    ERR_clear_error();
}

void channel::end() {
  std::lock_guard guard{mutex_};
  ERR_clear_error();
  if (SSL_shutdown(session_.get()) < 0)
    ERR_clear_error();
}

std::string channel::take() {
  gather();
  going_.erase(0, std::exchange(written_, 0));
  return std::exchange(going_, {});
}

// Without the mutex: on loopback the kernel does the receiver's part of the
// work within the call, while that receiver may be waiting to read from us.
bool channel::write_to(int socket) {
  gather();
  auto left = std::string_view{going_}.substr(written_);
  auto n =
      ::send(socket, left.data(), left.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  written_ += static_cast<std::size_t>(std::max<ssize_t>(n, 0));
  if (written_ < going_.size())
    return false;
  written_ = 0;
  going_.clear();
  if (going_.capacity() > kept_bytes)
    going_.shrink_to_fit();
  return true;
}

void channel::gather() {
  std::lock_guard guard{mutex_};
  if (going_.empty())
    going_.swap(sealed_);
  else
    going_ += std::exchange(sealed_, {});
  sealed_any_ = false;
}

bool channel::is_believed_by(const credentials& own) {
  std::lock_guard guard{mutex_};
  return own.believes(*session_);
}

std::string channel::trouble() {
  std::lock_guard guard{mutex_};
  return trouble_;
}

} // namespace troupe::tls
