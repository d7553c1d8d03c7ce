#include "contract/record.h"

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "contract/errors.h"
#include "contract/identity/roles.h"
#include "contract/subscriptions/subscriptions.h"

namespace cc::contract {

struct Part {
  std::string name;
};
RecordDescriptor describe(TypeTag<Part> tag) {
  return make_descriptor(tag, {.name = "Part"}, member<&Part::name>("name"));
}

struct Machine {
  std::string name;
  std::optional<std::uint32_t> weight;
  std::vector<Part> parts;
  std::optional<std::string> owner;
  std::string password;
};
RecordDescriptor describe(TypeTag<Machine> tag) {
  return make_descriptor(tag, {}, member<&Machine::name>("name", "Its name"), member<&Machine::weight>("weight"),
                         member<&Machine::parts>("parts").omit_empty(), member<&Machine::owner>("owner").nullable(),
                         ignored_member<&Machine::password>());
}

namespace {

Result<Machine> decode_machine(std::string_view text, DecodeMode mode = DecodeMode::strict) {
  return from_json<Machine>(json::parse(text), mode);
}

// What make_descriptor() asserts: the table has as many lines as the struct has members.
static_assert(detail::kHasAtLeastMembers<Machine, int, int, int, int, int>);
static_assert(!detail::kHasAtLeastMembers<Machine, int, int, int, int, int, int>);

TEST(Record, WritesWhatIsSetAndNothingHidden) {
  EXPECT_EQ(json::serialize(to_json(Machine{.name = "a", .password = "secret"})), R"({"name":"a","owner":null})");
  EXPECT_EQ(json::serialize(to_json(Machine{.name = "a", .weight = 0, .parts = {{"b"}}, .owner = "c"})),
            R"({"name":"a","weight":0,"parts":[{"name":"b"}],"owner":"c"})");
}

TEST(Record, ReadsWhatItHasWritten) {
  const json::value written = to_json(Machine{.name = "a", .weight = 3, .parts = {{"b"}, {"c"}}, .owner = "d"});
  EXPECT_EQ(to_json(from_json<Machine>(written, DecodeMode::strict).value()), written);
}

TEST(Record, TheServerRefusesUnknownHiddenAndMissingMembers) {
  EXPECT_TRUE(decode_machine(R"({"name":"a","owner":null,"colour":1})").error().is<errors::UnknownMember>());
  EXPECT_TRUE(decode_machine(R"({"name":"a","owner":null,"password":"x"})").error().is<errors::UnknownMember>());
  EXPECT_EQ(decode_machine(R"({"owner":null})").error().message,
            english_message(errors::MissingMember{.name = "name", .type = errors::JsonString{}}));
}

TEST(Record, AClientReadsTheResponseOfAnotherRelease) {
  EXPECT_EQ(decode_machine(R"({"name":"a","owner":null,"colour":1})", DecodeMode::lenient).value().name, "a");
  EXPECT_TRUE(decode_machine("{}", DecodeMode::lenient).error().is<errors::MissingMember>())
      << "but not that of anything";
}

TEST(Record, NobodyReadsAValueOfTheWrongTypeOrSize) {
  for (const DecodeMode mode : {DecodeMode::strict, DecodeMode::lenient}) {
    EXPECT_EQ(decode_machine(R"({"name":1,"owner":null})", mode).error().message,
              english_message(errors::MemberOfWrongType{.name = "name", .type = errors::JsonString{}}));
    for (const char* weight : {"-1", "1.5", "4294967296", "\"1\""})
      EXPECT_FALSE(decode_machine(std::string(R"({"name":"a","owner":null,"weight":)") + weight + "}", mode)) << weight;
  }
}

TEST(Record, AnErrorNamesThePositionInAList) {
  EXPECT_EQ(decode_machine(R"({"name":"a","owner":null,"parts":[{"name":"b"},{"name":2}]})").error().message,
            "parts[1]: " + english_message(errors::MemberOfWrongType{.name = "name", .type = errors::JsonString{}}));
}

TEST(Record, OnlyAClientAcceptsAWordOfANewerServer) {
  EXPECT_EQ(from_json<Role>("gardener", DecodeMode::lenient).value(), Role::unknown);
  EXPECT_EQ(from_json<NotificationDelivery::State>("dropped", DecodeMode::lenient).value(),
            NotificationDelivery::State::unknown);
  EXPECT_FALSE(from_json<Role>("gardener", DecodeMode::strict));
  EXPECT_FALSE(from_json<Role>("unknown", DecodeMode::strict));
  EXPECT_FALSE(from_json<NotificationDelivery::State>("dropped", DecodeMode::strict));
}

TEST(Record, DescribesItself) {
  json::object named_schemas;
  EXPECT_EQ(json::value(get_codec(TypeTag<Machine>()).make_schema(named_schemas)), json::parse(R"({
    "type": "object", "required": ["name", "owner"], "properties": {
      "name": {"type": "string", "description": "Its name"}, "weight": {"type": "integer", "minimum": 0},
      "parts": {"type": "array", "items": {"$ref": "#/components/schemas/Part"}},
      "owner": {"type": ["string", "null"]}}})"));
  EXPECT_TRUE(named_schemas.contains("Part"));
}

}  // namespace
}  // namespace cc::contract
