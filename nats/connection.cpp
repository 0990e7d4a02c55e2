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
static bool is_secret(const client_options& options) {
  return !options.ca.empty() || !options.certificate.empty()
         || std::any_of(options.servers.begin(), options.servers.end(),
                        [](auto& one) { return one.starts_with("tls://"); });
}

static std::string list_of(const std::vector<std::string>& servers) {
  std::string out;
  for (auto& one : servers) // without what may be a password
    out += (out.empty() ? "" : ", ") + one.substr(one.find('@') + 1);
  return out;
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
  if (said.find("for Subscription") == said.npos)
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
  logger().warn("NATS refuses this program's user: {}", for_people(said));
}

std::string connection::connect() {
  try {
    watcher_.post([] {});
  } catch (const std::system_error&) {
    return "no thread for a connection";
  }
  natsOptions* made = nullptr;
  if (natsOptions_Create(&made) != NATS_OK)
    return "no memory for a connection";
  std::unique_ptr<natsOptions, void (*)(natsOptions*)> options{
      made, natsOptions_Destroy};
  std::vector<const char*> servers;
  for (auto& one : options_.servers)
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
  if (became == NATS_OK)
    became = natsOptions_SetAllowReconnect(made, keeps_);
  if (became == NATS_OK)
    became = natsOptions_SetErrorHandler(made, on_complaint, nullptr);
  if (became == NATS_OK && !file.credentials.empty())
    became = natsOptions_SetUserCredentialsFromFiles(
        made, file.credentials.c_str(), nullptr);
  if (became == NATS_OK && !file.ca.empty())
    became = natsOptions_LoadCATrustedCertificates(made, file.ca.c_str());
  if (became == NATS_OK && !file.certificate.empty())
    became = natsOptions_LoadCertificatesChain(made, file.certificate.c_str(),
                                               text(file.key));
  // Else the server decides.
  if (became == NATS_OK && is_secret(file))
    became = natsOptions_SetSecure(made, true);
  natsConnection* next = nullptr;
  if (became == NATS_OK)
    became = natsConnection_Connect(&next, made);
  if (became == NATS_NO_SERVER)
    return "no server answers at " + list_of(options_.servers);
  if (became == NATS_SECURE_CONNECTION_WANTED)
    return list_of(options_.servers)
           + " has no TLS, and nothing is sent to it "
             "without";
  if (became != NATS_OK)
    return "no connection to " + list_of(options_.servers) + ": "
           + reason(became);
  jsOptions waits;
  jsOptions_Init(&waits);
  waits.Wait = 2000;
  jsCtx* streams = nullptr;
  became = natsConnection_JetStream(&streams, next, &waits);
  line both{{next, natsConnection_Destroy}, {streams, jsCtx_Destroy}};
  if (became != NATS_OK)
    return "no memory for JetStream";
  if (!keeps_)
    all_.clear();
  all_.push_back(std::move(both));
  connection_ = next;
  streams_ = streams;
  return {};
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
  logger().warn("the clock was set back: the connection to {} is made anew",
                list_of(options_.servers));
  natsConnection_Close(connection_);
}

bool connection::is_up() const {
  std::lock_guard guard{mutex_};
  return connection_
         && natsConnection_Status(connection_) == NATS_CONN_STATUS_CONNECTED;
}

bool connection::has_denied(const std::string& subject,
                            time_point since) const {
  constexpr std::size_t most = 150; // the library cuts what the server says
  auto named = ('"' + subject + '"').substr(0, most);
  auto& known = refusals::get();
  std::lock_guard guard{known.mutex};
  return std::any_of(known.all.begin(), known.all.end(), [&](auto& one) {
    return one.first.first == get() && one.second >= since
           && one.first.second.find(named) != named.npos;
  });
}

std::string connection::wait(std::chrono::milliseconds limit) {
  {
    std::lock_guard guard{mutex_};
    bool over =
        !connection_
        || natsConnection_Status(connection_) == NATS_CONN_STATUS_CLOSED;
    if (over)
      if (auto why = connect(); !why.empty())
        return why;
  }
  auto until = std::chrono::steady_clock::now() + limit;
  while (!is_up()) {
    if (std::chrono::steady_clock::now() >= until)
      return "no server answers at " + list_of(options_.servers);
    std::this_thread::sleep_for(10ms);
  }
  return {};
}

} // namespace troupe::nats
