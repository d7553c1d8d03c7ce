import { Suspense, type ReactNode } from "react";
import { Loader, Tabs } from "@mantine/core";

import { Page } from "./Page";

interface Props<Id> {
  title: string;
  tabs: { id: Id; label: string; visible: boolean; content: ReactNode }[];
  activeTab: Id | undefined; // if it is not shown, the first tab is open
  onTabChange: (id: Id) => void;
  emptyMessage: string; // for a user without any of the tabs
}

// A page whose tabs depend on the permissions of the user.
export function TabbedPage<Id extends string>({ title, tabs, activeTab, onTabChange, emptyMessage }: Props<Id>) {
  const visible = tabs.filter((tab) => tab.visible);
  const open = visible.find(({ id }) => id === activeTab) ?? visible[0];
  return (
    <Page documentTitle={title} title={title} subtitle={open ? undefined : emptyMessage}>
      {open && (
        <Tabs value={open.id} onChange={(id) => onTabChange(id as Id)}>
          <Tabs.List mb="md">
            {visible.map(({ id, label }) => (
              <Tabs.Tab key={id} value={id}>
                {label}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          <Suspense fallback={<Loader m="xl" />}>
            {visible.map(({ id, content }) => (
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
