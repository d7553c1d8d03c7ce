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
Record describe(Of<Part> of) {
  return record(of, {.name = "Part"}, member<&Part::name>("name"));
}

struct Machine {
  std::string name;
  std::optional<std::uint32_t> weight;
  std::vector<Part> parts;
  std::optional<std::string> owner;
  std::string password;
};
Record describe(Of<Machine> of) {
  return record(of, {}, member<&Machine::name>("name", "Its name"), member<&Machine::weight>("weight"),
                member<&Machine::parts>("parts").if_set(), member<&Machine::owner>("owner").or_null(),
                hidden<&Machine::password>());
}

namespace {

Result<Machine> machine_of(std::string_view text, Reading reading = Reading::strict) {
  return from_json<Machine>(json::parse(text), reading);
}

// What record() asserts: the table has as many lines as the struct has members.
static_assert(detail::kHasAtLeast<Machine, int, int, int, int, int>);
static_assert(!detail::kHasAtLeast<Machine, int, int, int, int, int, int>);

TEST(Record, WritesWhatIsSetAndNothingHidden) {
  EXPECT_EQ(json::serialize(to_json(Machine{.name = "a", .password = "secret"})), R"({"name":"a","owner":null})");
  EXPECT_EQ(json::serialize(to_json(Machine{.name = "a", .weight = 0, .parts = {{"b"}}, .owner = "c"})),
            R"({"name":"a","weight":0,"parts":[{"name":"b"}],"owner":"c"})");
}

TEST(Record, ReadsWhatItHasWritten) {
  const json::value written = to_json(Machine{.name = "a", .weight = 3, .parts = {{"b"}, {"c"}}, .owner = "d"});
  EXPECT_EQ(to_json(from_json<Machine>(written, Reading::strict).value()), written);
}

TEST(Record, TheServerRefusesUnknownHiddenAndMissingMembers) {
  EXPECT_TRUE(machine_of(R"({"name":"a","owner":null,"colour":1})").error().is<errors::UnknownMember>());
  EXPECT_TRUE(machine_of(R"({"name":"a","owner":null,"password":"x"})").error().is<errors::UnknownMember>());
  EXPECT_EQ(machine_of(R"({"owner":null})").error().message,
            message_for(errors::MissingMember{.name = "name", .type = errors::JsonString{}}));
}

TEST(Record, AClientReadsTheResponseOfAnotherRelease) {
  EXPECT_EQ(machine_of(R"({"name":"a","owner":null,"colour":1})", Reading::lenient).value().name, "a");
  EXPECT_TRUE(machine_of("{}", Reading::lenient).error().is<errors::MissingMember>()) << "but not that of anything";
}

TEST(Record, NobodyReadsAValueOfTheWrongTypeOrSize) {
  for (const Reading reading : {Reading::strict, Reading::lenient}) {
    EXPECT_EQ(machine_of(R"({"name":1,"owner":null})", reading).error().message,
              message_for(errors::MemberOfWrongType{.name = "name", .type = errors::JsonString{}}));
    for (const char* weight : {"-1", "1.5", "4294967296", "\"1\""})
      EXPECT_FALSE(machine_of(std::string(R"({"name":"a","owner":null,"weight":)") + weight + "}", reading)) << weight;
  }
}

TEST(Record, AnErrorNamesThePositionInAList) {
  EXPECT_EQ(machine_of(R"({"name":"a","owner":null,"parts":[{"name":"b"},{"name":2}]})").error().message,
            "parts[1]: " + message_for(errors::MemberOfWrongType{.name = "name", .type = errors::JsonString{}}));
}

TEST(Record, OnlyAClientAcceptsAWordOfANewerServer) {
  EXPECT_EQ(from_json<Role>("gardener", Reading::lenient).value(), Role::unknown);
  EXPECT_EQ(from_json<Delivery::State>("dropped", Reading::lenient).value(), Delivery::State::unknown);
  EXPECT_FALSE(from_json<Role>("gardener", Reading::strict));
  EXPECT_FALSE(from_json<Role>("unknown", Reading::strict));
  EXPECT_FALSE(from_json<Delivery::State>("dropped", Reading::strict));
}

TEST(Record, DescribesItself) {
  json::object named;
  EXPECT_EQ(json::value(type_of(Of<Machine>()).schema(named)), json::parse(R"({
    "type": "object", "required": ["name", "owner"], "properties": {
      "name": {"type": "string", "description": "Its name"}, "weight": {"type": "integer", "minimum": 0},
      "parts": {"type": "array", "items": {"$ref": "#/components/schemas/Part"}},
      "owner": {"type": ["string", "null"]}}})"));
  EXPECT_TRUE(named.contains("Part"));
}

}  // namespace
}  // namespace cc::contract
