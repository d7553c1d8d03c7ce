// An authenticated connection between two nodes: records inside TLS.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "store/consensus/transport/framing.h"
#include "store/consensus/transport/node_socket.h"

namespace cc::consensus {

class SecureChannel {
 public:
  // The hello of the other side may contain a refusal. Errors are half a sentence about the other node:
  //   permission_denied     it has another secret, or one node does not trust the certificate of the other
  //   invalid_argument      it uses another version of the protocol
  //   unavailable, timeout  there was no answer, or not that of a node
  static Task<Result<std::unique_ptr<SecureChannel>>> dial(std::unique_ptr<NodeSocket> node_socket, std::string secret,
                                                           ConnectionPurpose purpose, Hello hello);
  // Stores no data of the other side until it is authenticated. permission_denied: it has neither secret, or is not a
  // node. invalid_argument: it uses another version of the protocol. After success the caller must call send_hello().
  static Task<Result<std::unique_ptr<SecureChannel>>> accept(std::unique_ptr<NodeSocket> node_socket,
                                                             std::string secret, std::string previous_secret);
  // Sends this node's hello; after a refusal the channel cannot be used.
  Task<Result<>> send_hello(const Hello& hello);

  ConnectionPurpose purpose() const { return node_socket_->purpose(); }
  Hello& peer_hello() { return peer_hello_; }
  NodeSocket& node_socket() { return *node_socket_; }
  SteadyTime last_contact() const { return last_contact_; }  // when data last arrived

  Task<Result<Record>> read_record();
  Task<Result<>> write_record(RecordType type,
                              std::string_view content);  // requires: content.size() <= kMaxControlRecordBytes

  // next() in steps, for callers that handle the records on another thread. One at a time.
  Task<Result<>> fill_read_buffer();  // waits for bytes
  Result<std::optional<Record>> pop_record() {
    return record_reader_.next();
  }  // a complete record, if there is one. Any thread
  bool has_partial_message() const { return record_reader_.has_partial_message(); }

 private:
  SecureChannel(std::unique_ptr<NodeSocket> node_socket, std::string proof);
  Task<Result<>> read_hello();

  std::unique_ptr<NodeSocket> node_socket_;
  std::string auth_proof_;  // authentication of this node, until it is sent
  Hello peer_hello_;
  SteadyTime last_contact_;
  std::unique_ptr<char[]> buffer_;
  RecordReader record_reader_;
};

}  // namespace cc::consensus
