// A logout leaves no unsaved text in the browser, where the next person could read it.
import { formatError } from "../../api/errors";
import { logOut } from "../../api/session";
import { createStore } from "../../api/store";
import { notifyError } from "../../components/notify";
import { defineMessages, translate } from "../../i18n";
import { listUnsavedTexts } from "../config/autosave";

// Apart from messages.ts, which the start page does not load.
const messages = defineMessages("logout", {
  en: { still_logged_in: "You are still logged in: {{reason}}" },
  zh: { still_logged_in: "您仍处于登录状态：{{reason}}" },
});

// LogoutDialog is open while this is set.
export const isAskingBeforeLogout = createStore(false);

// Logs out at once, unless the user must first save or discard text.
export function requestLogout() {
  if (listUnsavedTexts().length > 0) isAskingBeforeLogout.set(true);
  else logOut().catch((error) => notifyError(translate(messages)("still_logged_in", { reason: formatError(error) })));
}
