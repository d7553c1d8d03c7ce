import "./nonce";
import "./app/styles"; // first: the rules of components come after the library's, and win
import { createRoot } from "react-dom/client";

import { loadRevision } from "./api/live";
import { loadSession } from "./api/session";
import { App } from "./app/App";

// Requested before anything is drawn: the first page depends on the session, and live updates on the revision.
const session = Promise.all([loadSession(), loadRevision()]).then(
  ([now]) => now,
  () => null,
);

createRoot(document.getElementById("root") as HTMLElement).render(<App session={session} />);
