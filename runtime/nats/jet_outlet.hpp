#pragma once

#include <troupe/actors/router/outlet.hpp>
#include <troupe/nats/letter_writer.hpp>

namespace troupe::nats {

/// Makes letters of what actors send.
class jet_outlet final : public outlet {
public:
  jet_outlet(caf::actor_config& cfg, std::shared_ptr<publisher> by,
             outlet_options options)
      : outlet(cfg), writer_(std::move(by), std::move(options)) {}

private:
  void leave(parcel what) override;
  bool is_crowded() override { return writer_.by().is_crowded(); }
  void refuse(asker who, const failure& why) override;
  failure write(const parcel& what, letter& to);

  letter_writer writer_;
};

} // namespace troupe::nats
