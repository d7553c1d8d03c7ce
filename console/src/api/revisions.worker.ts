// One waiting request for all tabs: over HTTP/1.1 a browser has six connections for a host, and each request takes one.
// The browser ends this worker with the last tab.
import { followRevisions, type Commits } from "./revisions";

const tabs = new Set<MessagePort>();
let newest: Commits | undefined;

(self as unknown as { onconnect: (event: MessageEvent) => void }).onconnect = ({ ports }) => {
  const tab = ports[0] as MessagePort;
  tabs.add(tab);
  tab.onmessage = () => tabs.delete(tab); // it says good-bye
  if (newest !== undefined) tab.postMessage(newest);
};

void followRevisions((commits) => {
  newest = commits;
  for (const tab of tabs) tab.postMessage(commits);
});
