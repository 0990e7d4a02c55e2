#include <troupe/runtime/http/server/door.hpp>

#include <iterator>

#include <linux/filter.h>
#include <sys/socket.h>

namespace troupe::http {

void let_no_more_in(int listening) {
  constexpr unsigned flags = 13; // a byte of the TCP header
  constexpr unsigned syn = 0x02, ack = 0x10;
  sock_filter drop_first_packets[] = {
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, flags),
      BPF_STMT(BPF_ALU | BPF_AND | BPF_K, syn | ack),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, syn, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, 0),
      BPF_STMT(BPF_RET | BPF_K, ~0u),
  };
  sock_fprog program{std::size(drop_first_packets), drop_first_packets};
  // Where that is forbidden, who comes at the last moment may be cut off.
  (void)::setsockopt(listening, SOL_SOCKET, SO_ATTACH_FILTER, &program,
                     sizeof program);
}

} // namespace troupe::http
