// SPDX-License-Identifier: Apache-2.0
// `mongo_insert_bench URI DATABASE THREADS SECONDS DOCUMENTS` prints documents/s, DOCUMENTS in each insert: 1 as a service without group commit does
// it, more to see what the server takes. If the collection has a document, that is the model for the new ones.
#include <mongoc/mongoc.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <latch>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace {

std::atomic<bool> failed{false};

/// The fields of a stored document, but for those that differ in each. Empty if there is none.
bson_t* model_of(mongoc_collection_t* logs) {
  bson_t *model = bson_new(), *all = bson_new();
  mongoc_cursor_t* cursor = mongoc_collection_find_with_opts(logs, all, nullptr, nullptr);
  if (const bson_t* found = nullptr; mongoc_cursor_next(cursor, &found))
    bson_copy_to_excluding_noinit(found, model, "_id", "name", "data", "created_at", "updated_at", "trace_id", "seq", nullptr);
  mongoc_cursor_destroy(cursor);
  bson_destroy(all);
  return model;
}

/// @return documents that the majority has
long insert_until(mongoc_client_pool_t* pool, const char* database, std::latch& connected, std::chrono::seconds duration, std::size_t batch) {
  mongoc_client_t* client = mongoc_client_pool_pop(pool);
  mongoc_collection_t* logs = mongoc_client_get_collection(client, database, "logs");
  mongoc_write_concern_t* concern = mongoc_write_concern_new();
  mongoc_write_concern_set_wmajority(concern, 10'000);
  mongoc_write_concern_set_journal(concern, true);
  mongoc_collection_set_write_concern(logs, concern);
  const std::string data(100, 'x');
  bson_t* model = model_of(logs);
  connected.arrive_and_wait();  // logging in takes longer than many inserts
  const auto end = std::chrono::steady_clock::now() + duration;
  std::mt19937_64 random(std::random_device{}());
  long count = 0, sequence = 0;
  std::vector<bson_t*> documents(batch);
  while (std::chrono::steady_clock::now() < end && !failed) {
    const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
    for (auto& document : documents) {
      document = BCON_NEW("name", BCON_UTF8("event"), "data", BCON_UTF8(data.c_str()), "created_at", BCON_DATE_TIME(now), "updated_at", BCON_DATE_TIME(now));
      if (bson_empty(model)) continue;
      bson_concat(document, model);
      char trace[33];
      std::snprintf(trace, sizeof trace, "%016lx%016lx", random(), random());
      BSON_APPEND_UTF8(document, "trace_id", trace);
      BSON_APPEND_INT64(document, "seq", ++sequence);
    }
    bson_error_t error;
    std::vector<const bson_t*> whole(documents.begin(), documents.end());
    if (mongoc_collection_insert_many(logs, whole.data(), batch, nullptr, nullptr, &error)) count += static_cast<long>(batch);
    else if (!failed.exchange(true)) std::fprintf(stderr, "%s\n", error.message);
    for (bson_t* document : documents) bson_destroy(document);
  }
  bson_destroy(model);
  mongoc_write_concern_destroy(concern);
  mongoc_collection_destroy(logs);
  mongoc_client_pool_push(pool, client);
  return count;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6 || std::atoi(argv[5]) < 1) return std::fprintf(stderr, "mongo_insert_bench URI DATABASE THREADS SECONDS DOCUMENTS\n"), 2;
  mongoc_init();
  mongoc_log_set_handler(nullptr, nullptr);
  mongoc_uri_t* uri = mongoc_uri_new(argv[1]);
  mongoc_client_pool_t* pool = uri ? mongoc_client_pool_new(uri) : nullptr;
  if (!pool) return std::fprintf(stderr, "no URI of MongoDB's: %s\n", argv[1]), 2;
  const std::chrono::seconds duration(std::atoi(argv[4]));
  std::latch connected(std::atoi(argv[3]) + 1);
  std::atomic<long> inserted{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < std::atoi(argv[3]); ++i) threads.emplace_back([&] { inserted += insert_until(pool, argv[2], connected, duration, static_cast<std::size_t>(std::atoi(argv[5]))); });
  connected.arrive_and_wait();
  const auto begin = std::chrono::steady_clock::now();
  for (auto& thread : threads) thread.join();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  std::printf("%f\n", static_cast<double>(inserted) / took.count());
  mongoc_client_pool_destroy(pool);
  mongoc_uri_destroy(uri);
  mongoc_cleanup();
  return failed ? 1 : 0;
}
