// An authenticated connection between two nodes, which carries records over TLS. Network thread only, except
// pop_record().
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
  // Authenticates a connected socket and exchanges hellos. The caller must check peer_hello() for a rejection. Error
  // messages are clauses about the peer:
  //   permission_denied     the secrets differ, or a certificate is not trusted
  //   invalid_argument      the protocol versions differ
  //   unavailable, timeout  there was no response, or it did not come from a node
  static Task<Result<std::unique_ptr<SecureChannel>>> dial(std::unique_ptr<NodeSocket> node_socket, std::string secret,
                                                           ConnectionPurpose purpose, Hello hello);
  // Authenticates an incoming connection and reads its hello; the caller must then call send_hello(). No records are
  // buffered before authentication. Fails with `permission_denied` if the peer knows neither secret or is not a node,
  // and with `invalid_argument` if the protocol versions differ.
  static Task<Result<std::unique_ptr<SecureChannel>>> accept(std::unique_ptr<NodeSocket> node_socket,
                                                             std::string secret, std::string previous_secret);
  // If `hello` contains a rejection, the channel must not be used afterwards.
  Task<Result<>> send_hello(const Hello& hello);

  ConnectionPurpose purpose() const { return node_socket_->purpose(); }
  Hello& peer_hello() { return peer_hello_; }
  NodeSocket& node_socket() { return *node_socket_; }
  SteadyTime last_contact() const { return last_contact_; }  // when data last arrived

  Task<Result<Record>> read_record();  // Skips records of unknown types.
  // Requires: content.size() <= kMaxControlRecordBytes.
  Task<Result<>> write_record(RecordType type, std::string_view content);

  // The two halves of read_record(), for callers that handle records on another thread. They must not run concurrently.
  // pop_record() returns nullopt until a record is complete.
  Task<Result<>> fill_read_buffer();
  Result<std::optional<Record>> pop_record() { return record_reader_.next(); }
  bool has_partial_message() const { return record_reader_.has_partial_message(); }

 private:
  SecureChannel(std::unique_ptr<NodeSocket> node_socket, std::string proof);
  Task<Result<>> read_hello();

  std::unique_ptr<NodeSocket> node_socket_;
  std::string auth_proof_;  // This node's proof of the secret, until it is sent.
  Hello peer_hello_;
  SteadyTime last_contact_;
  std::unique_ptr<char[]> buffer_;
  RecordReader record_reader_;
};

}  // namespace cc::consensus
