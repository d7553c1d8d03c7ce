// Records: the data that authenticated nodes send to each other, one stream in each direction.
//
//   type (1 byte)  length (4 bytes, little-endian)  content
//
// A record of an unknown type is from a later release, and is ignored.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

enum class RecordType : std::uint8_t {
  // These five contain messages of proto/peer.proto:
  hello = 1,
  rejection = 2,  // an Error; the connection ends
  message = 3,
  ping = 4,  // is answered by pong. Their contents compare the clocks (SynchronizedClock)
  pong = 5,  // also without a ping: the sender is receiving data, behind which pings may wait
  // For file transfers:
  file_name = 6,   // of the requested file
  file_chunk = 7,  // the next bytes of the file
  file_end = 8,    // size of the file: 8 bytes, little-endian
};
inline bool is_unknown_record_type(RecordType type) {
  return type > RecordType::file_end;
}

inline constexpr std::size_t kMaxMessageBytes = 160u << 20;
inline constexpr std::size_t kMaxChunkBytes = 512u << 10;
inline constexpr std::size_t kMaxControlRecordBytes = 8u << 10;  // maximum size of all other records
inline constexpr std::size_t kRecordHeaderBytes = 5;

struct Record {
  RecordType type = RecordType::ping;
  std::string content;
};

void append_record_header(RecordType type, std::size_t size, std::string& out);
void append_record(RecordType type, std::string_view content, std::string& out);

class RecordReader {
 public:
  // Append received data here.
  std::string& input_buffer() { return input_; }
  // The next complete record; corruption when the stream is invalid or a record is too long.
  Result<std::optional<Record>> next();
  // After next() has returned no record: whether a part of a message has arrived.
  bool has_partial_message() const { return record_ && record_->type == RecordType::message; }

 private:
  std::string input_;
  std::size_t offset_ = 0;           // position in input_
  std::optional<Record> record_;     // an incomplete record
  std::size_t remaining_bytes_ = 0;  // number of missing bytes of its content
};

// The first record of each side, repeated when its content changes.
struct Hello {
  NodeInfo node_info;
  std::string process_id;           // random id of this process: distinguishes two processes with one node id
  bool is_configured_peer = false;  // this node was configured to connect to the other one
  std::optional<Error> rejection;   // this node has read the other's hello, and rejects it
  NodeId target_node{};             // the node for which the connection is meant; empty: unknown
  // The IP addresses at which this node is connected to nodes that have host names; kMaxReportedAddresses at most.
  std::map<NodeId, std::string> peer_ips{};
};
inline constexpr std::size_t kMaxReportedAddresses = 32;  // so that a hello fits into a record

std::string encode(const Hello& hello);
Result<Hello> decode_hello(std::string_view bytes);

std::string encode(const Error& error);
Result<Error> decode_error(std::string_view bytes);

}  // namespace cc::consensus
