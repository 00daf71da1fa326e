// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>

namespace flexi::testing {

/// A NATS server of the test's own, which ends with it.
class NatsServer {
 public:
  static std::optional<std::string> missing() {
    for (const char* folder : {"/usr/bin/", "/usr/sbin/", "/usr/local/bin/"})
      if (::access((std::string(folder) + "nats-server").c_str(), X_OK) == 0) return std::nullopt;
    return "not run: nats-server is missing: tools/deps test";
  }

  NatsServer() {
    std::string name = std::filesystem::temp_directory_path() / "flexi-nats-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    const auto settings = folder_ + "/nats.conf";
    std::ofstream(settings) << "listen: 127.0.0.1:-1\nmax_payload: 8MB\nports_file_dir: \"" << folder_
                            << "\"\njetstream: {store_dir: \"" << folder_ << "\"}\n";
    child_ = ::fork();
    if (child_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      const auto log = folder_ + "/log";
      ::execlp("nats-server", "nats-server", "-c", settings.c_str(), "-l", log.c_str(), nullptr);
      ::_exit(127);
    }
    const auto ports = folder_ + "/nats-server_" + std::to_string(child_) + ".ports";
    for (int i = 0; i < 3'000 && url_.empty(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      std::ifstream in(ports);
      const std::string text(std::istreambuf_iterator<char>(in), {});
      if (const auto begin = text.find("nats://"); begin != text.npos && text.find('"', begin) != text.npos)
        url_ = text.substr(begin, text.find('"', begin) - begin);
    }
    if (url_.empty()) throw std::runtime_error("nats-server does not start: " + folder_ + "/log");
  }
  ~NatsServer() {
    ::kill(child_, SIGKILL);
    ::waitpid(child_, nullptr, 0);
    std::filesystem::remove_all(folder_);
  }
  NatsServer(const NatsServer&) = delete;
  NatsServer& operator=(const NatsServer&) = delete;

  const std::string& url() const { return url_; }  ///< "nats://127.0.0.1:PORT"

 private:
  std::string folder_, url_;
  pid_t child_ = -1;
};

}  // namespace flexi::testing
