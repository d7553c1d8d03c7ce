// One waiting request for all tabs: over HTTP/1.1 a browser has six connections for a host, and each request takes one.
// The browser ends this worker with the last tab.
import { pollRevisions, type RevisionUpdate } from "./revisions";

const tabs = new Set<MessagePort>();
let latest: RevisionUpdate | undefined;

(self as unknown as { onconnect: (event: MessageEvent) => void }).onconnect = ({ ports }) => {
  const tab = ports[0] as MessagePort;
  tabs.add(tab);
  tab.onmessage = () => tabs.delete(tab); // it says good-bye
  if (latest !== undefined) tab.postMessage(latest);
};

void pollRevisions((commits) => {
  latest = commits ?? latest;
  for (const tab of tabs) tab.postMessage(commits);
});
