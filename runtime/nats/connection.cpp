#include <troupe/nats/connection.hpp>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <troupe/cluster/text.hpp>
#include <troupe/nats/handshake_timeout.hpp>
#include <troupe/runtime/logger.hpp>

namespace troupe::nats {

using namespace std::chrono_literals;
using std::chrono::steady_clock;
using time_point = steady_clock::time_point;

// What has just gone wrong in this thread, for people.
static std::string reason(natsStatus what) {
  natsStatus last = NATS_OK;
  const auto* detail = nats_GetLastError(&last);
  bool known = last == what && detail && *detail != '\0';
  return known ? detail : natsStatus_GetText(what);
}

// Whoever has certificates, or says tls://, does not want to be overheard.
static bool is_secret(const client_options& options,
                      const server_list& servers) {
  return !options.ca.empty() || !options.certificate.empty()
         || std::ranges::any_of(servers.given().urls, [](auto& one) {
              return one.starts_with("tls://");
            });
}

namespace {

/// What servers have refused lately, and when last. A complaint may come when
/// its connection is no more. Never destroyed: threads of NATS may outlive
/// `main`.
struct refusals {
  std::mutex mutex;
  std::map<std::pair<const natsConnection*, std::string>, time_point> all;

  static refusals& get() {
    static auto& one = *new refusals;
    return one;
  }
};

} // namespace

static std::string note_refusal(natsConnection* of) {
  const char* text = nullptr;
  natsConnection_GetLastError(of, &text);
  // Another thread may write to it meanwhile, within its 256 bytes.
  std::string said{text ? text : "", text ? ::strnlen(text, 255) : 0};
  if (!said.contains("for Subscription"))
    return said;
  auto now = steady_clock::now();
  auto& known = refusals::get();
  std::lock_guard guard{known.mutex};
  std::erase_if(known.all, [&](auto& one) { return now - one.second > 1min; });
  known.all[{of, said}] = now;
  return said;
}

// The server says nothing else of a subject that is not allowed: what is sent
// there is dropped, and a subscription stays silent.
static void on_complaint(natsConnection* of, natsSubscription*, natsStatus what,
                         void*) {
  static std::atomic<time_point> next{};
  auto said = what == NATS_NOT_PERMITTED ? note_refusal(of) : std::string{};
  if (steady_clock::now() < next.load())
    return;
  next = steady_clock::now() + 10s;
  if (what != NATS_NOT_PERMITTED)
    return logger().warn("NATS: {}", natsStatus_GetText(what));
  logger().warn("NATS denied permission to this program's user: {}",
                for_people(said));
}

std::shared_ptr<connection> connection::another(bool keeps) const {
  auto out = std::make_shared<connection>(options_, keeps);
  out->servers_ = servers_;
  return out;
}

// Empty: it is in `to`. Needs no lock.
std::string connection::dial(std::optional<line>& to) {
  try {
    watcher_.post([] {});
  } catch (const std::system_error&) {
    return "cannot start a thread for the connection";
  }
  auto why = dial(servers_->given(), to);
  if (to) {
    servers_->has_answered(to->connection.get());
    servers_->learn(to->connection.get());
  } else if (auto others = servers_->learnt(); !others.urls.empty()) {
    dial(others, to);
  }
  return to ? "" : why;
}

std::string connection::dial(const server_list::choice& among,
                             std::optional<line>& to) const {
  if (options_.nkey.empty() != options_.nkey_seed.empty())
    return "the options nkey and nkey_seed must be set together";
  if (!options_.nkey.empty() && !options_.credentials.empty())
    return "the options nkey and credentials exclude each other";
  handshake_timeout handshake;
  natsOptions* made = nullptr;
  if (natsOptions_Create(&made) != NATS_OK)
    return "no memory for a connection";
  std::unique_ptr<natsOptions, void (*)(natsOptions*)> options{
      made, natsOptions_Destroy};
  std::vector<const char*> servers;
  for (auto& one : among.urls)
    servers.push_back(one.c_str());
  auto text = [](const std::string& x) {
    return x.empty() ? nullptr : x.c_str();
  };
  auto& file = options_;
  auto became = natsOptions_SetServers(made, servers.data(),
                                       static_cast<int>(servers.size()));
  // By default it gives up after 60 tries, and notices a dead line in minutes.
  if (became == NATS_OK)
    became = natsOptions_SetMaxReconnect(made, -1);
  if (became == NATS_OK)
    became = natsOptions_SetReconnectWait(made, 100);
  if (became == NATS_OK)
    became = natsOptions_SetReconnectJitter(made, 50, 50);
  if (became == NATS_OK)
    became = natsOptions_SetPingInterval(made, 2000);
  // A write to a server that stands still holds up the pings, too.
  if (became == NATS_OK)
    became = natsOptions_SetWriteDeadline(made, 5000);
  if (became == NATS_OK)
    became = natsOptions_SetAllowReconnect(made, keeps_);
  if (became == NATS_OK)
    became = natsOptions_SetErrorHandler(made, on_complaint, nullptr);
  if (became == NATS_OK && !file.credentials.empty())
    became = natsOptions_SetUserCredentialsFromFiles(
        made, file.credentials.c_str(), nullptr);
  if (became == NATS_OK && !file.nkey.empty())
    became = natsOptions_SetNKeyFromSeed(made, file.nkey.c_str(),
                                         file.nkey_seed.c_str());
  if (became == NATS_OK && !file.ca.empty())
    became = natsOptions_LoadCATrustedCertificates(made, file.ca.c_str());
  if (became == NATS_OK && !file.certificate.empty())
    became = natsOptions_LoadCertificatesChain(made, file.certificate.c_str(),
                                               text(file.key));
  if (became == NATS_OK && !among.host.empty())
    became = natsOptions_SetExpectedHostname(made, among.host.c_str());
  // Else the server decides.
  if (became == NATS_OK && is_secret(file, *servers_))
    became = natsOptions_SetSecure(made, true);
  natsConnection* next = nullptr;
  if (became == NATS_OK)
    became = natsConnection_Connect(&next, made);
  if (became != NATS_OK && handshake.has_expired())
    return "the TLS handshake with " + servers_->text() + " timed out";
  if (became == NATS_NO_SERVER)
    return "no server answers at " + servers_->text();
  if (became == NATS_SECURE_CONNECTION_WANTED)
    return servers_->text() + " has no TLS, which this connection requires";
  if (became != NATS_OK)
    return "no connection to " + servers_->text() + ": " + reason(became);
  jsOptions waits;
  jsOptions_Init(&waits);
  waits.Wait = 2000;
  waits.Domain = text(options_.domain);
  jsCtx* streams = nullptr;
  became = natsConnection_JetStream(&streams, next, &waits);
  line both{{next, natsConnection_Destroy}, {streams, jsCtx_Destroy}};
  if (became != NATS_OK)
    return "no memory for JetStream";
  to = std::move(both);
  return {};
}

std::string connection::api_subject(const std::string& request) const {
  auto& domain = options_.domain;
  return "$JS." + (domain.empty() ? "" : domain + '.') + "API." + request;
}

void connection::take(line next) {
  streams_ = next.streams.get();
  if (auto* before = connection_.exchange(next.connection.get()))
    natsConnection_Close(before);
  if (!keeps_)
    all_.clear();
  all_.push_back(std::move(next));
}

// Closing wakes all who wait in the library.
void connection::watch_clock() {
  auto before = steady_clock::now().time_since_epoch();
  auto wall = wall_().time_since_epoch();
  auto was =
      std::exchange(lead_, wall - steady_clock::now().time_since_epoch());
  if (wall - before + 1s >= was)
    return;
  std::lock_guard guard{mutex_};
  if (!connection_)
    return;
  logger().warn("the clock was set back: reconnecting to {}", servers_->text());
  natsConnection_Close(connection_);
}

bool connection::is_connected() const {
  bool out =
      connection_
      && natsConnection_Status(connection_) == NATS_CONN_STATUS_CONNECTED;
  is_missed_ = is_missed_ && !out;
  return out;
}

bool connection::is_up() const {
  std::lock_guard guard{mutex_};
  return is_connected();
}

bool connection::has_denied(const std::string& subject,
                            time_point since) const {
  constexpr std::size_t most = 150; // the library cuts what the server says
  auto named = ('"' + subject + '"').substr(0, most);
  auto& known = refusals::get();
  std::lock_guard guard{known.mutex};
  return std::any_of(known.all.begin(), known.all.end(), [&](auto& one) {
    return one.first.first == get() && one.second >= since
           && one.first.second.contains(named);
  });
}

// Each two seconds. The library has until the next time to mend its connection,
// and may do so while another is dialled.
void connection::look_after(std::unique_lock<std::mutex>& guard) {
  servers_->learn(connection_);
  std::string why;
  if (!is_connected() && std::exchange(is_missed_, true)) {
    next_look_ = time_point::max();
    std::optional<line> next;
    guard.unlock();
    why = dial(next);
    guard.lock();
    if (next && !is_connected())
      take(std::move(*next));
  }
  trouble_ = std::move(why);
  next_look_ = steady_clock::now() + 2s;
}

std::string connection::wait(std::chrono::milliseconds limit) {
  auto until = steady_clock::now() + limit;
  std::unique_lock guard{mutex_};
  if (!connection_
      || natsConnection_Status(connection_) == NATS_CONN_STATUS_CLOSED) {
    if (connection_ && !std::exchange(is_missed_, true))
      servers_->learn(connection_);
    std::optional<line> next;
    if (auto why = dial(next); !next)
      return why;
    take(std::move(*next));
  } else if (steady_clock::now() >= next_look_) {
    look_after(guard);
  }
  while (!is_connected()) {
    if (steady_clock::now() >= until)
      return trouble_.empty() ? "no server answers at " + servers_->text()
                              : trouble_;
    guard.unlock();
    std::this_thread::sleep_for(10ms);
    guard.lock();
  }
  return {};
}

} // namespace troupe::nats
