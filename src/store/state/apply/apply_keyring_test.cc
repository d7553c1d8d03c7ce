#include <gmock/gmock.h>

#include "model/encrypted_content.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class Rotation : public StateTest {
 protected:
  // `ids`: four letters for each key.
  log::Command keyring_with(const std::string& ids, std::uint64_t after) {
    log::Command command = commands.make_command();
    command.mutable_put_keyring()->set_wrapped_keyring(std::string(kKeyringMagic) + static_cast<char>(ids.size() / 4) +
                                                       ids);
    command.mutable_put_keyring()->set_expected_generation(after);
    return command;
  }
  log::Command begun_with(const std::string& id) {
    log::Command command = commands.publish("dev/shop/default/a.txt", "text", "text");
    command.set_encryption_key_id(id);
    return command;
  }
};

TEST_F(Rotation, KeepsAnOldKeyThatACommandMayHaveUsedSinceTheLeaderLooked) {
  run_ok(keyring_with("old_new_", 0));
  run_ok(begun_with("new_"));
  run_ok(begun_with("old_"));
  EXPECT_THAT(run(keyring_with("new_", 1)), IsRejected(Code::conflict));
  run_ok(keyring_with("new_", 2));
}

TEST_F(Rotation, RefusesACommandThatMayHaveUsedARetiredKey) {
  run_ok(keyring_with("new_", 0));
  EXPECT_THAT(run(begun_with("old_")), IsRejected(Code::unavailable));
}

TEST_F(Rotation, RefusesAHashOfAPasswordThatIsNotEncrypted) {
  run_ok(keyring_with("new_", 0));
  log::Command command = commands.make_command();
  command.mutable_set_password()->set_name("admin");
  command.mutable_set_password()->set_password_hash("$argon2id$in-clear");
  EXPECT_THAT(run(command), IsRejected(Code::unavailable));
}

}  // namespace
}  // namespace cc::state
