// An invalid value of any setting is refused in Chinese, too.
#include <gtest/gtest.h>

#include "cli/i18n.h"
#include "cli/language.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

TEST(SettingsTexts, OfInvalidValuesAreTranslated) {
  set_language("zh_CN");
  node::Settings settings{};
  for (const node::SettingDescriptor& setting : node::all_settings()) {
    for (const char* value : {"", "0", "99999999999", "a b", "a:0", "a,,b", "a=1,a=2", "10.0.0.1/8", "0 0 31 2 *"}) {
      const auto done = setting.set(settings, value);
      if (done) continue;
      EXPECT_NE(localize_error(done.error()), done.error().message) << setting.name << ": the error has no reason";
    }
  }
  set_language("");
}

}  // namespace
}  // namespace cc::cli
