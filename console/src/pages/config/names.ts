import type { Translate } from "../../i18n";
import type { Theirs } from "./takeOver";
import type { TextKey } from "./texts";

// "anna, version 13"
export const nameOfTheirs = ({ release, draft }: Theirs, t: Translate<TextKey>) =>
  release
    ? t("version_by", { version: release.release, author: release.author })
    : t("draft_by", { author: draft.author });
