// The framing between authenticated nodes. Each direction is a stream of records:
//
//   type (1 byte)  length (4 bytes, little-endian)  content
//
// Records of an unknown type come from a later version, and are ignored.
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
  ping = 4,  // Requests a pong. The pair samples the peer's clock (SynchronizedClock).
  pong = 5,  // Also sent unprompted while receiving data, because pings may be queued behind it.
  // For file transfers:
  file_request = 6,  // requests this file
  file_chunk = 7,    // the next bytes of the file
  file_end = 8,      // size of the file: 8 bytes, little-endian
};
inline bool is_unknown_record_type(RecordType type) {
  return type > RecordType::file_end;
}

inline constexpr std::size_t kMaxMessageBytes = 160u << 20;
inline constexpr std::size_t kMaxFileChunkBytes = 512u << 10;
inline constexpr std::size_t kMaxControlRecordBytes = 8u << 10;  // maximum size of all other records
inline constexpr std::size_t kRecordHeaderBytes = 5;

struct Record {
  RecordType type = RecordType::ping;
  std::string content;
};

void append_record_header(RecordType type, std::size_t content_bytes, std::string& out);
void append_record(RecordType type, std::string_view content, std::string& out);

// Splits a byte stream into records. Not thread-safe.
class RecordReader {
 public:
  // Append received data here.
  std::string& input_buffer() { return input_; }
  // Returns the next record, or nullopt if more input is needed. Fails with `corruption` if the stream is invalid or a
  // record is too long.
  Result<std::optional<Record>> next();
  // Returns true if part of a message has arrived. Meaningful after next() has returned nullopt.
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
  std::string incarnation_id;                // random id of this process: distinguishes two processes with one node id
  bool receiver_is_configured_peer = false;  // The sender has the receiver in its Network::set_peers() list.
  std::optional<Error> rejection;            // Set if the sender rejects the receiver's hello.
  NodeId target_node{};                      // The intended receiver, or empty if unknown.
  // The IP addresses at which this node is connected to nodes that have host names; kMaxPeerIpsPerHello at most.
  std::map<NodeId, std::string> peer_ips{};
};
inline constexpr std::size_t kMaxPeerIpsPerHello = 32;  // so that a hello fits into a record

std::string encode(const Hello& hello);
Result<Hello> decode_hello(std::string_view bytes);

// Encodes a rejection, shortening it to fit in a control record.
std::string encode(const Error& error);
Result<Error> decode_error(std::string_view bytes);

}  // namespace cc::consensus
