# SPDX-License-Identifier: Apache-2.0
# Names all missing libraries at once, for systems on which tools/deps cannot install them.
# This only warns: each folder's own find_package decides, and may find a library in a place that is not searched here.
function(flexi_report_missing_libraries)
  set(missing "")
  foreach(requirement ${ARGN})
    string(REGEX MATCH "(.+)=(.+)" _ "${requirement}")
    unset(folder)
    find_path(folder ${CMAKE_MATCH_2} PATH_SUFFIXES postgresql libmongoc-1.0 NO_CACHE)
    if(NOT folder)
      string(APPEND missing "  ${CMAKE_MATCH_1} (${CMAKE_MATCH_2})\n")
    endif()
  endforeach()
  if(missing)
    message(WARNING "The headers of these libraries were not found:\n${missing}"
                    "Install their development packages, or add their prefix to CMAKE_PREFIX_PATH. See docs/getting-started/install.md.")
  endif()
endfunction()

flexi_report_missing_libraries(
  Argon2=argon2.h "Boost 1.81 or later=boost/url.hpp" "Cap'n Proto=capnp/rpc.h" cctz=cctz/time_zone.h CLI11=CLI/CLI.hpp ctemplate=ctemplate/template.h
  fmt=fmt/format.h GoogleMock=gmock/gmock.h GoogleTest=gtest/gtest.h Gumbo=gumbo.h jemalloc=jemalloc/jemalloc.h libcurl=curl/curl.h libidn2=idn2.h
  "libjwt 1=jwt.h" libmariadb=mariadb/mysql.h libmosquitto=mosquitto.h libpq=libpq-fe.h librdkafka=librdkafka/rdkafka.h libunistring=unistr.h libxcrypt=crypt.h LZ4=lz4.h
  "mongo-c-driver 1=mongoc/mongoc.h" nats.c=nats/nats.h nghttp2=nghttp2/nghttp2.h OpenSSL=openssl/ssl.h prometheus-cpp=prometheus/registry.h
  Protobuf=google/protobuf/message.h rabbitmq-c=amqp.h RE2=re2/re2.h simdjson=simdjson.h spdlog=spdlog/spdlog.h SQLite=sqlite3.h toml++=toml++/toml.h
  Expat=expat.h libxlsxwriter=xlsxwriter.h libzip=zip.h uchardet=uchardet/uchardet.h Snappy=snappy-c.h xxHash=xxhash.h zlib=zlib.h Zstandard=zstd.h)
