// SPDX-License-Identifier: Apache-2.0
// OTLP over HTTP/2, as gRPC or as plain requests. A connection's requests are handled one after another, and nothing is
// read meanwhile.
#include <nghttp2/nghttp2.h>

#include <deque>
#include <map>

#include "connectors/otlp/exchange.hpp"

namespace flexi::connectors::otlp {

namespace asio = boost::asio;
using drivers::tcp::SourceServer;

namespace {

constexpr std::uint32_t kMaxStreams = 4, kWindowBytes = 1 << 20;

nghttp2_nv header_of(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

/// Source: gRPC, "Status codes"
std::string_view grpc_status_of(int http_status) {
  return http_status == 401   ? "16"
         : http_status == 503 ? "14"
         : http_status == 413 ? "8"
         : http_status == 400 ? "3"
                              : "12";
}

class Http2Connection {
 public:
  Http2Connection(Exchanges& exchanges, SourceServer::Connection& connection)
      : exchanges_(exchanges), connection_(connection) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session* session = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_server_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    if (!session) throw std::bad_alloc();
    session_.reset(session);
    const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kMaxStreams},
                                               {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes}};
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings, std::size(settings));
    nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kWindowBytes);
  }

  asio::awaitable<void> serve(std::string input) {
    for (boost::system::error_code error; !error && nghttp2_session_want_read(session_.get());) {
      connection_.deadline = SourceServer::Clock::now() + kIdleTimeout;
      if (nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(input.data()), input.size()) <
          0)
        co_return;
      for (bool is_open = co_await flush(); is_open && !complete_.empty(); is_open = co_await flush())
        co_await answer_next();
      input.resize(64 << 10);
      const auto size = co_await connection_.stream.read_some(asio::buffer(input), error);
      input.resize(size);
    }
  }

 private:
  struct Call {
    Request request{};
    std::string response{};
  };

  static Http2Connection& of(void* self) { return *static_cast<Http2Connection*>(self); }
  static std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
                       const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* self) {
    if (frame->headers.cat == NGHTTP2_HCAT_REQUEST)
      of(self).calls_[frame->hd.stream_id].request.set_header(text_of(name, name_size), text_of(value, value_size));
    return 0;
  }

  /// The body of a request that will be refused is not kept.
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t stream, const std::uint8_t* data, std::size_t size,
                     void* self) {
    const auto call = of(self).calls_.find(stream);
    if (call == of(self).calls_.end()) return 0;
    auto& request = call->second.request;
    request.is_too_large |= request.body.size() + size > of(self).exchanges_.max_body_bytes();
    if (!of(self).exchanges_.check_head(request)) request.body += text_of(data, size);
    return 0;
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    const auto& head = frame->hd;
    if ((head.type == NGHTTP2_HEADERS || head.type == NGHTTP2_DATA) && (head.flags & NGHTTP2_FLAG_END_STREAM) != 0)
      of(self).complete_.push_back(head.stream_id);
    return 0;
  }

  static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* self) {
    of(self).calls_.erase(stream);
    return 0;
  }

  static ssize_t read_response(nghttp2_session* session, std::int32_t stream, std::uint8_t* out, std::size_t room,
                               std::uint32_t* flags, nghttp2_data_source*, void* self) {
    auto& [request, response] = of(self).calls_[stream];
    const auto size = response.copy(reinterpret_cast<char*>(out), room);
    if (response.erase(0, size).empty()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | (request.is_grpc() ? NGHTTP2_DATA_FLAG_NO_END_STREAM : 0);
      if (const auto trailer = header_of("grpc-status", "0"); request.is_grpc())
        nghttp2_submit_trailer(session, stream, &trailer, 1);
    }
    return static_cast<ssize_t>(size);
  }

  asio::awaitable<void> answer_next() {
    const auto stream = complete_.front();
    complete_.pop_front();
    const auto call = calls_.find(stream);
    if (call == calls_.end()) co_return;  // its client has cancelled it
    auto& [request, response] = call->second;
    const auto answer = co_await exchanges_.handle(request, connection_.sender);
    const auto status = std::to_string(answer.status);
    const nghttp2_data_provider provider{.source = {}, .read_callback = read_response};
    std::vector headers{header_of(":status", request.is_grpc() ? std::string_view("200") : status)};
    if (!request.is_grpc()) {
      auto [body, type] = answer.body_for(request);
      response = std::move(body);
      headers.push_back(header_of("content-type", type));
      if (answer.status == 503) headers.push_back(header_of("retry-after", "1"));
    } else {
      response.assign(5, '\0');  // an empty message
      headers.push_back(header_of("content-type", "application/grpc"));
      if (answer.status != 200)
        headers.insert(headers.end(), {header_of("grpc-status", grpc_status_of(answer.status)),
                                       header_of("grpc-message", answer.message)});
    }
    nghttp2_submit_response(session_.get(), stream, headers.data(), headers.size(),
                            request.is_grpc() && answer.status != 200 ? nullptr : &provider);
  }

  asio::awaitable<bool> flush() {
    std::string output;
    const std::uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &data)) > 0;)
      output += text_of(data, static_cast<std::size_t>(size));
    boost::system::error_code error;
    if (!output.empty()) co_await connection_.stream.write(asio::buffer(output), error);
    co_return !error;
  }

  Exchanges& exchanges_;
  SourceServer::Connection& connection_;
  std::map<std::int32_t, Call> calls_;
  std::deque<std::int32_t> complete_;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_{nullptr, nghttp2_session_del};
};

}  // namespace

asio::awaitable<void> serve_http2(Exchanges& exchanges, SourceServer::Connection& connection, std::string input) {
  Http2Connection http2(exchanges, connection);
  co_await http2.serve(std::move(input));
}

}  // namespace flexi::connectors::otlp
