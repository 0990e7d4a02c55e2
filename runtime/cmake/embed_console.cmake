# cmake -DFILES=a,b,... -DOUTPUT=FILE -P embed_console.cmake
# Writes the C++ source that holds the console's files.
string(REPLACE "," ";" files "${FILES}")
set(rows "")
foreach(path IN LISTS files)
  get_filename_component(name "${path}" NAME)
  file(SIZE "${path}" size)
  file(READ "${path}" bytes HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
  string(APPEND rows "    {\"${name}\", {\"${bytes}\", ${size}}},\n")
endforeach()
file(WRITE "${OUTPUT}" "#include <troupe/runtime/http/api/console_files.hpp>

auto troupe::http::console_files() -> std::span<const console_file> {
  static constexpr console_file files[] = {
${rows}  };
  return files;
}
")
