// li may publish, but cannot see secret contents. Results must not tell whether li has guessed one.
#include "model/gray.h"
#include "model/sealed.h"
#include "store/state/change_requests/change_request_fixture.h"

namespace cc::state {
namespace {

class ComparedContents : public ChangeRequests {
 protected:
  // Begins the encryption of secret contents. Returns the prefix that they have from then on.
  std::string encrypt() {
    log::Command command = commands.make();
    command.mutable_put_keyring()->set_wrapped("keys");
    done(command);
    return std::string(kSealedMagic);
  }
  // As the service sends it for a user who may see the contents.
  log::Command opened(log::Command command) {
    command.add_opened(std::string(kKey));
    return command;
  }
  log::Command publish_as_canary(const std::string& actor, const std::string& content) {
    log::Command command = publish(actor, content);
    command.mutable_publish_change_request()->mutable_gray()->set_name("canary");
    return command;
  }
};

TEST_F(ComparedContents, DoNotConfirmAGuessOfADraft) {
  done(publish_as(true, "pin: 1\n"));
  log::Command save = commands.save_draft(kKey, "pin: 4711\n", release(kKey)->version);
  save.set_actor("admin");
  done(save);
  const auto put_draft = [&](std::uint64_t number) {
    log::Command command = put("li", "pin: 4711\n", number);
    command.mutable_put_change_request()->mutable_items(0)->set_draft(queries.draft(key(kKey)).value().revision);
    return command;
  };
  done(put_draft(0));
  for (const char* guess : {"pin: 4710\n", "pin: 4711\n"}) {
    for (const log::Command& next : {put("li", guess, 1), put_draft(1)}) {
      const Revision before = request().revision;
      done(next);
      EXPECT_GT(request().revision, before) << guess;
    }
  }
  const Revision now = request().revision;
  done(put_draft(1));
  EXPECT_EQ(request().revision, now) << "the draft is the same";
  done(put("li", "pin: 5\n", 1));
  const Revision own = request().revision;
  done(put("li", "pin: 5\n", 1));
  done(opened(put("admin", "pin: 5\n", 1)));
  EXPECT_EQ(request().revision, own) << "li knows the own content, and admin can see it";
  done(put("admin", "pin: 5\n", 1));
  EXPECT_GT(request().revision, own) << "the permission alone leaves no record";
}

TEST_F(ComparedContents, DoNotConfirmAGuessOfAGrayRelease) {
  const std::string sealed = encrypt();
  done(ask_for(0));
  done(publish_as(true, sealed + "1"));
  log::Command other = commands.make();
  other.set_actor("admin");
  log::PutGrayRelease& what = *other.mutable_put_gray_release();
  set_key(*what.mutable_key(), kKey);
  what.set_name("canary");
  log::PublishConfigs content;
  *what.mutable_content() = Commands::add(content, kKey, sealed + "4711");
  done(other);
  done(put("li", sealed + "4711"));
  EXPECT_THAT(run(publish_as_canary("li", sealed + "4711")), IsRefused(Code::conflict)) << "as for a wrong guess";
  done(opened(publish_as_canary("admin", sealed + "4711")));
}

TEST_F(ComparedContents, DoNotConfirmAGuessByARollback) {
  const std::string sealed = encrypt();
  done(ask_for(0));
  done(publish_as(true, sealed + "4711"));
  log::Command back = commands.roll_back(kKey, release(kKey)->version);
  back.set_actor("li");
  done(publish_as(true, sealed + "2"));
  log::Command guess = commands.make();
  guess.set_actor("li");
  log::PutGrayRelease& what = *guess.mutable_put_gray_release();
  set_key(*what.mutable_key(), kKey);
  what.set_name("canary");
  log::PublishConfigs content;
  *what.mutable_content() = Commands::add(content, kKey, sealed + "4711");
  done(guess);
  done(back);
  const ReleasePtr now = release(kKey);
  EXPECT_EQ(now->gray->published_content(), now->revision) << "instances are notified as for another content";
}

TEST_F(ComparedContents, DoNotConfirmAGuessOfAFormerContent) {
  const std::string sealed = encrypt();
  done(ask_for(0));
  done(publish_as(true, sealed + "1"));
  done(put("admin", sealed + "4711"));
  done(publish_as_canary("admin", sealed + "4711"));
  done(put("li", sealed + "4711", 1));
  done(publish("li", sealed + "4711"));
  EXPECT_THAT(audit({.action = "gray.promote"}), testing::IsEmpty());
  EXPECT_EQ(audit({.action = "gray.abandon"}).size(), 1u) << "as for another content";
}

}  // namespace
}  // namespace cc::state
