import "./nonce";
import "./app/styles"; // first: the rules of components come after the library's, and win
import { createRoot } from "react-dom/client";

import { loadRevision } from "./api/liveUpdates";
import { loadInitialSession } from "./api/session";
import { watchUserActions } from "./api/userAction";
import { App } from "./app/App";

// Requested before anything is drawn: the first page depends on the session, and live updates on the revision.
// Without a login, the node would refuse the revision, and record that in the audit log.
const session = loadInitialSession().then(
  async (current) => {
    if (current.user) await loadRevision();
    return current;
  },
  () => null,
);

watchUserActions();
createRoot(document.getElementById("root") as HTMLElement).render(<App session={session} />);
