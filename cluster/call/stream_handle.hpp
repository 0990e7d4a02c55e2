#pragma once

namespace troupe::calls {

/// A watch or subscription of a caller that is no actor. Its callback runs
/// once, and once more after each `resume`. Destroying it ends the stream, but
/// a callback may still be running.
class stream_handle {
public:
  virtual ~stream_handle() = default;
  virtual void resume() = 0;
};

} // namespace troupe::calls
