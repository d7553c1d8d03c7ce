import type { Translate } from "../../i18n";
import type { RemoteChange } from "./remoteChange";
import type { MessageKey } from "./messages";

// "anna, version 13"
export const formatRemoteChange = ({ release, draft }: RemoteChange, t: Translate<MessageKey>) =>
  release
    ? t("release_by", { version: release.release, author: release.author })
    : t("draft_by", { author: draft.author });
