# SPDX-License-Identifier: Apache-2.0
# The files that `make install`, the archive and the Debian package have in common.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY TRUE)

# Installs the standard output of the command in ARGN as `file`.
function(flexi_install_output component file)
  list(JOIN ARGN "\" \"" command)
  get_filename_component(folder ${file} DIRECTORY)
  get_filename_component(name ${file} NAME)
  install(CODE "
    string(RANDOM staging)
    set(staging \"${CMAKE_BINARY_DIR}/install-\${staging}\")
    file(MAKE_DIRECTORY \"\${staging}\")
    execute_process(COMMAND \"${command}\" OUTPUT_FILE \"\${staging}/${name}\" COMMAND_ERROR_IS_FATAL ANY)
    file(INSTALL \"\${staging}/${name}\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/${folder}\" TYPE FILE)
    file(REMOVE_RECURSE \"\${staging}\")
  " COMPONENT ${component})
endfunction()

# `prefix` is empty or ends in a slash. `zsh_folder` is where zsh looks for completions below it.
function(flexi_install_program component prefix zsh_folder)
  set(program ${CMAKE_CROSSCOMPILING_EMULATOR} ${CMAKE_BINARY_DIR}/flexiconnect)
  set(doc ${prefix}share/doc/flexiconnect)
  install(TARGETS flexiconnect RUNTIME DESTINATION ${prefix}bin COMPONENT ${component})
  install(FILES ${FLEXI_RUNTIME_LIBRARIES} DESTINATION ${prefix}lib/flexiconnect COMPONENT ${component})
  # The README, and what the manual links to outside docs/ and examples/.
  foreach(page README.md CHANGELOG.md LICENSE ARCHITECTURE.md CONTRIBUTING.md bench/README.md src/engine/README.md src/pipeline/README.md src/rows/README.md src/tables/README.md tests/released/README.md)
    get_filename_component(folder ${doc}/${page} DIRECTORY)
    install(FILES ${CMAKE_SOURCE_DIR}/${page} DESTINATION ${folder} COMPONENT ${component})
  endforeach()
  install(FILES ${CMAKE_SOURCE_DIR}/src/services/authentication/password_list/LICENSE.passwords DESTINATION ${doc} COMPONENT ${component})
  # By extension, because a recipe that was run in the clone leaves its secret and its messages there.
  install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs ${CMAKE_SOURCE_DIR}/examples DESTINATION ${doc} COMPONENT ${component}
          FILES_MATCHING REGEX "[.](md|png|svg|toml|py|cpp|html|js)$" PATTERN customers.csv REGEX "/(__pycache__|flexiconnect-data|logs)$" EXCLUDE)
  foreach(folder ${prefix}share/flexiconnect ${doc})  # the manual links to the second copy
    install(DIRECTORY ${CMAKE_SOURCE_DIR}/schemas DESTINATION ${folder} COMPONENT ${component}
            FILES_MATCHING PATTERN "*.proto" PATTERN "*.capnp" PATTERN "*.yaml" PATTERN "*.sql")
  endforeach()
  flexi_install_output(${component} ${prefix}share/bash-completion/completions/flexiconnect ${program} completion bash)
  flexi_install_output(${component} ${prefix}share/zsh/${zsh_folder}/_flexiconnect ${program} completion zsh)
  flexi_install_output(${component} ${prefix}share/fish/vendor_completions.d/flexiconnect.fish ${program} completion fish)
  flexi_install_output(${component} ${prefix}share/man/man1/flexiconnect.1.gz gzip -9nc ${CMAKE_SOURCE_DIR}/deploy/debian/flexiconnect.1)
endfunction()

flexi_install_program(local "" site-functions)
