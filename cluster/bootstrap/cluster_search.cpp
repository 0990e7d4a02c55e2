#include <troupe/cluster/bootstrap/cluster_search.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/bootstrap/codec.hpp>
#include <troupe/cluster/hex_text.hpp>

namespace troupe::boot {

namespace {

// More would only be slower to go through.
constexpr std::size_t addresses_max = 256;

constexpr std::size_t uuids_max = 4096;

} // namespace

std::string to_hex(const cluster_id& x) {
  return troupe::to_hex(x.bytes);
}

cluster_search::cluster_search(const bootstrap_config& config)
    : own_(config.own),
      join_(config.join.begin(), config.join.end()),
      roles_(config.roles),
      labels_(config.labels),
      weight_(config.weight),
      timing_(config.timing) {
  // nop
}

// A name may stand for several addresses: who answers there is listed, unless
// only a member told of it.
bool cluster_search::is_listed(const boot::address& at) const {
  return join_.contains(at) || !addresses_.contains(at);
}

bool cluster_search::has_others() const {
  return std::any_of(listed_.begin(), listed_.end(), [&](auto& row) {
    return row.second.cluster != *cluster_;
  });
}

bool cluster_search::hear(const boot::address& at, const member_introduction& x,
                          time_point now) {
  bool listed = is_listed(at);
  if (listed)
    listed_[at] = {x.cluster, x.name};
  if (!cluster_)
    cluster_ = x.cluster;
  if (*cluster_ != x.cluster) {
    bool first_remains =
        std::any_of(listed_.begin(), listed_.end(),
                    [&](auto& row) { return row.second.cluster == *cluster_; });
    if (ever_asked_ || first_remains || !listed)
      return false;
    // Somebody has put it right meanwhile.
    cluster_ = x.cluster;
    members_.clear();
    addresses_.clear();
    uuids_.clear();
  }
  auto learn = [&](const boot::uuid& who, const boot::address& where) {
    if (uuids_.size() < uuids_max)
      uuids_.insert(who);
    if (where != own_.address && addresses_.size() < addresses_max)
      addresses_.insert(where);
  };
  learn(x.uuid, x.address);
  for (auto& one : x.members)
    learn(one.uuid, one.address);
  members_[at] = {x.name, x.can_forward_joins, now};
  return true;
}

std::optional<cluster_search::ask> cluster_search::next_ask(time_point now) {
  if (asked_ && now >= asked_->deadline)
    asked_.reset();
  if (!cluster_ || asked_ || now < not_before_ || has_others())
    return std::nullopt;
  auto may = [&](auto& row) {
    return row.second.can_forward
           && now - row.second.heard_at <= timing_.heard_for;
  };
  auto next =
      std::find_if(members_.upper_bound(last_asked_), members_.end(), may);
  if (next == members_.end())
    next = std::find_if(members_.begin(), members_.end(), may);
  if (next == members_.end())
    return std::nullopt;
  last_asked_ = next->first;
  asked_ = asked{last_asked_, now + timing_.join_timeout};
  ever_asked_ = true;
  not_before_ = now + timing_.retry;
  return ask{last_asked_, encode_request(join_request{*cluster_, own_, roles_,
                                                      labels_, weight_})};
}

std::optional<std::variant<admitted, refusal>>
cluster_search::on_reply(const boot::address& from, const join_reply& x,
                         time_point now,
                         std::optional<ignored_reason>& ignored) {
  if (x.who != own_.uuid || !ever_asked_) {
    ignored = ignored_reason::unexpected;
    return std::nullopt;
  }
  if (auto* yes = std::get_if<admitted>(&x.outcome)) {
    if (yes->cluster == *cluster_)
      return *yes;
    ignored = ignored_reason::foreign;
  } else if (auto* no = std::get_if<refusal>(&x.outcome)) {
    return *no;
  } else if (asked_ && asked_->to == from) {
    auto& later = std::get<join_retry>(x.outcome);
    asked_.reset();
    // It may say so for days: the status stays the same meanwhile.
    if (auto says = " says: " + later.sentence; !word_.ends_with(says))
      word_ = "; " + from + says;
    not_before_ = std::max<time_point>(not_before_, now + later.after);
  } else {
    ignored = ignored_reason::unexpected;
  }
  return std::nullopt;
}

void cluster_search::on_failed(const boot::address& to) {
  members_.erase(to);
  if (asked_ && asked_->to == to)
    asked_.reset();
}

std::optional<time_point> cluster_search::wake_at(time_point now) const {
  if (asked_)
    return asked_->deadline;
  if (not_before_ > now)
    return not_before_;
  return std::nullopt;
}

std::string cluster_search::name_clusters() const {
  std::map<cluster_id, std::string> members;
  for (auto& [at, one] : listed_) {
    auto& text = members[one.cluster];
    text += (text.empty() ? "" : ", ") + at + " (" + one.name + ")";
  }
  std::string result;
  for (auto& [cluster, text] : members)
    result +=
        (result.empty() ? "" : "; ") + text + " of cluster " + to_hex(cluster);
  return result;
}

std::string cluster_search::status() const {
  if (!cluster_)
    return {};
  if (has_others() && !asked_)
    return "its join list names nodes of different clusters, so it will not "
           "join any of them: "
           + name_clusters();
  auto text = "found cluster " + to_hex(*cluster_);
  auto again = text + ": asking again" + word_;
  if (asked_)
    return word_.empty()
               ? text + ": asking " + asked_->to + " to admit this node"
               : again;
  if (members_.empty())
    return text + ": none of its members responds any more";
  if (std::none_of(members_.begin(), members_.end(),
                   [](auto& row) { return row.second.can_forward; }))
    return text + ": waiting for a member that sees a leader" + word_;
  return again;
}

std::string cluster_search::hint() const {
  if (!cluster_ || asked_)
    return {};
  if (has_others())
    return "start this node with a join list that names only one cluster";
  return members_.empty() ? "if that cluster is permanently gone, restart this "
                            "node to bootstrap a new one"
                          : "";
}

} // namespace troupe::boot
