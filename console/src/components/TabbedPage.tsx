import { Suspense, type ReactNode } from "react";
import { Loader, Tabs } from "@mantine/core";

import { Page } from "./Page";

interface Props<Id> {
  title: string;
  tabs: { id: Id; label: string; shown: boolean; content: ReactNode }[];
  wanted: Id | undefined; // if it is not shown, the first tab is open
  choose: (id: Id) => void;
  nothing: string; // for a user without any of the tabs
}

// A page whose tabs depend on the permissions of the user.
export function TabbedPage<Id extends string>({ title, tabs, wanted, choose, nothing }: Props<Id>) {
  const shown = tabs.filter((tab) => tab.shown);
  const open = shown.find(({ id }) => id === wanted) ?? shown[0];
  return (
    <Page name={title} title={title} note={open ? undefined : nothing}>
      {open && (
        <Tabs value={open.id} onChange={(id) => choose(id as Id)}>
          <Tabs.List mb="md">
            {shown.map(({ id, label }) => (
              <Tabs.Tab key={id} value={id}>
                {label}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          <Suspense fallback={<Loader m="xl" />}>
            {shown.map(({ id, content }) => (
              <Tabs.Panel key={id} value={id}>
                {content}
              </Tabs.Panel>
            ))}
          </Suspense>
        </Tabs>
      )}
    </Page>
  );
}
