# Generates and installs troupectl's manual page and shell completion.
set(help ${PROJECT_BINARY_DIR}/packaging)
set(help_files troupectl.1.gz troupectl.bash troupectl.zsh troupectl.fish)
list(TRANSFORM help_files PREPEND ${help}/)
file(MAKE_DIRECTORY ${help})
add_custom_command(OUTPUT ${help_files}
  COMMAND troupectl manual > troupectl.1
  COMMAND gzip -9nf troupectl.1
  COMMAND troupectl completion bash > troupectl.bash
  COMMAND troupectl completion zsh > troupectl.zsh
  COMMAND troupectl completion fish > troupectl.fish
  DEPENDS troupectl WORKING_DIRECTORY ${help} VERBATIM)
add_custom_target(troupectl_help ALL DEPENDS ${help_files})

install(FILES ${help}/troupectl.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES ${help}/troupectl.bash RENAME troupectl
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES ${help}/troupectl.fish
  DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
# Debian's zsh searches vendor-completions in /usr, and site-functions in /usr/local.
foreach(folder vendor-completions site-functions)
  install(FILES ${help}/troupectl.zsh RENAME _troupectl
    DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/${folder})
endforeach()
