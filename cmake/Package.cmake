# SPDX-License-Identifier: Apache-2.0
# The Debian package: `make deb`. It packs what is built; its files are in deploy/debian.
set(debian ${CMAKE_SOURCE_DIR}/deploy/debian)
set(doc usr/share/doc/flexiconnect)

flexi_install_program(deb usr/ vendor-completions)
install(CODE "
  execute_process(COMMAND \"${CMAKE_SOURCE_DIR}/tools/duckdb\" \"${CMAKE_BINARY_DIR}/duckdb\" COMMAND_ERROR_IS_FATAL ANY)
" COMPONENT deb)
install(FILES ${CMAKE_BINARY_DIR}/duckdb/libduckdb.so DESTINATION usr/lib/flexiconnect COMPONENT deb)
install(FILES ${CMAKE_BINARY_DIR}/duckdb/LICENSE.duckdb DESTINATION ${doc} COMPONENT deb)
install(FILES ${debian}/flexiconnect.service ${debian}/flexiconnect@.service ${debian}/flexiconnect.socket ${debian}/flexiconnect@broker.socket
        DESTINATION usr/lib/systemd/system COMPONENT deb)
install(FILES ${debian}/token-key.conf DESTINATION usr/lib/systemd/system/flexiconnect@authentication.service.d COMPONENT deb)
install(FILES ${debian}/sysusers.conf DESTINATION usr/lib/sysusers.d RENAME flexiconnect.conf COMPONENT deb)
install(FILES ${debian}/sysctl.conf DESTINATION usr/lib/sysctl.d RENAME 00-flexiconnect.conf COMPONENT deb)
file(GLOB settings CONFIGURE_DEPENDS ${debian}/*.env)
install(FILES ${settings} DESTINATION etc/flexiconnect PERMISSIONS OWNER_READ OWNER_WRITE COMPONENT deb)
install(FILES ${debian}/initial/flexiconnect.toml ${debian}/initial/services.toml DESTINATION usr/share/flexiconnect/initial COMPONENT deb)  # for postinst
install(FILES ${debian}/copyright DESTINATION ${doc} COMPONENT deb)
# The units refer to this copy of the page, whose relative links must start from its new place.
flexi_install_output(deb ${doc}/packages.md sed -E "s,[(]([a-zA-Z./-]+[.]md[#)]),(docs/deployment/\\\\1,g" ${CMAKE_SOURCE_DIR}/docs/deployment/packages.md)
install(FILES ${debian}/lintian-overrides DESTINATION usr/share/lintian/overrides RENAME flexiconnect COMPONENT deb)
configure_file(${debian}/changelog ${CMAKE_BINARY_DIR}/debian/changelog @ONLY)
flexi_install_output(deb ${doc}/changelog.gz gzip -9nc ${CMAKE_BINARY_DIR}/debian/changelog)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME flexiconnect)
set(CPACK_PACKAGE_CONTACT "FlexiConnect <maintainers@flexiconnect.invalid>" CACHE STRING "Who maintains the package")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "moves messages between sources, services and destinations")
set(CPACK_PACKAGE_DESCRIPTION "FlexiConnect routes HTTP, gRPC, RPC and AMQP requests to services, and
moves messages in order between files, Kafka, NATS, MQTT, Redis, RabbitMQ,
PostgreSQL and webhooks. It runs as one process with embedded storage, or
as six services on PostgreSQL, MongoDB, RabbitMQ and SMTP.")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR})
set(CPACK_PACKAGING_INSTALL_PREFIX /)
set(CPACK_STRIP_FILES TRUE)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_COMPONENTS_ALL deb)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_FLEXICONNECT ${CMAKE_BINARY_DIR}/flexiconnect)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_SOURCE_DIR}/cmake/PackageLateLibraries.cmake)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "init-system-helpers (>= 1.54), systemd | systemd-standalone-sysusers | systemd-sysusers")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "systemd, ca-certificates, tzdata")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "postgresql, rabbitmq-server")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${debian}/conffiles ${debian}/postinst ${debian}/prerm ${debian}/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION TRUE)
include(CPack)
