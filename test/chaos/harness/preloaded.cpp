#include <test/chaos/harness/preloaded.hpp>

#include <sys/stat.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iomanip>

namespace troupe::chaos {

namespace {

#ifdef CHAOS_WALL_SHIFT
constexpr const char* wall_shift_library = CHAOS_WALL_SHIFT;
constexpr const char* slow_disk_library = CHAOS_SLOW_DISK;
#else
constexpr const char* wall_shift_library = "";
constexpr const char* slow_disk_library = "";
#endif

} // namespace

bool preloaded::possible() {
  if (*wall_shift_library)
    return true;
  std::printf("skipped: nothing can be preloaded under sanitizers\n");
  return false;
}

// The node starts its program by a script that preloads the library.
preloaded::preloaded(counter_node& of, const std::string& directory, what which)
    : file_(directory + '/' + of.name + ".number") {
  std::ofstream{file_}.close(); // it is there from now on
  set(0);
  bool clock = which == what::wall_shift;
  auto script = directory + '/' + of.name + ".sh";
  // LD_PRELOAD cannot name a path with a space; LD_LIBRARY_PATH can.
  std::filesystem::path library{clock ? wall_shift_library : slow_disk_library};
  std::ofstream{script} << "#!/bin/sh\nexport "
                        << (which == what::own_disk ? "SLOW_DISK_MADE_UP=1 "
                                                    : "")
                        << (clock ? "WALL_SHIFT=" : "SLOW_DISK=")
                        << std::quoted(file_)
                        << " LD_PRELOAD=" << library.filename()
                        << " LD_LIBRARY_PATH=" << library.parent_path()
                        << "${LD_LIBRARY_PATH:+\":$LD_LIBRARY_PATH\"}\nexec "
                        << std::quoted(of.program) << " \"$@\"\n";
  ::chmod(script.c_str(), 0755);
  of.program = script;
}

void preloaded::set(std::int64_t number) {
  std::fstream{file_, std::ios::in | std::ios::out | std::ios::binary}.write(
      reinterpret_cast<const char*>(&number), sizeof number);
}

} // namespace troupe::chaos
