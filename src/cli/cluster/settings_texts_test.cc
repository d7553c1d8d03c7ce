// The errors of src/server/node/settings are English. This test finds those about invalid values that have no
// translation: see translated_report().
#include <string>

#include <gtest/gtest.h>

#include "cli/language.h"
#include "cli/translated.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

TEST(SettingsTexts, OfInvalidValuesAreTranslated) {
  use_language("zh_CN");
  node::Settings settings{};
  for (const node::Setting& setting : node::all_settings()) {
    for (const char* value : {"", "0", "99999999999", "a b", "a:0", "a,,b", "a=1,a=2", "10.0.0.1/8", "0 0 31 2 *"}) {
      const auto done = setting.set(settings, value);
      if (done) continue;
      const std::string& text = done.error().message;
      EXPECT_NE(translated_report("error", text), text) << setting.name << ": po/zh_CN.po has no \"error\" for it";
    }
  }
  use_language("");
}

}  // namespace
}  // namespace cc::cli
