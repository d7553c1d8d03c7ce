// A logout leaves no unsaved text in the browser, where the next person could read it.
import { formatError } from "../../api/errors";
import { logOut } from "../../api/session";
import { createStore } from "../../api/store";
import { notifyError } from "../../components/notify";
import { translate } from "../../i18n";
import { listUnsavedTexts } from "../config/autosave";
import { messages } from "./messages";

// LogoutDialog is open while this is set.
export const isAskingBeforeLogout = createStore(false);

// Logs out at once, unless the user must first save or discard text.
export function requestLogout() {
  if (listUnsavedTexts().length > 0) isAskingBeforeLogout.set(true);
  else logOut().catch((error) => notifyError(translate(messages)("still_logged_in", { reason: formatError(error) })));
}
