import { useEffect, type ReactNode } from "react";
import { Anchor, Box, Breadcrumbs, Group, Space, Text, Title } from "@mantine/core";
import { Link } from "@tanstack/react-router";

import classes from "./Page.module.css";

interface Props {
  title: ReactNode;
  documentTitle: string; // in the browser's tab, and for screen readers
  breadcrumbs?: { label: string; to: string }[]; // the way here
  actions?: ReactNode; // at the right; the main one last
  subtitle?: ReactNode; // one line below the title
  fullHeight?: boolean; // the content takes what is left of the window's height
  children: ReactNode;
}

// The common page layout: breadcrumbs, title, actions and content. It also sets the document title.
export function Page({ title, documentTitle, breadcrumbs, actions, subtitle, fullHeight, children }: Props) {
  useEffect(() => {
    document.title = `${documentTitle} · config-center`;
  }, [documentTitle]);
  return (
    <Box className={fullHeight ? classes.fill : undefined}>
      {breadcrumbs && (
        <Breadcrumbs mb={4} separatorMargin={6}>
          {breadcrumbs.map(({ label, to }) => (
            <Anchor key={to} component={Link} to={to} size="sm" c="dimmed">
              {label}
            </Anchor>
          ))}
        </Breadcrumbs>
      )}
      <Group justify="space-between" gap="sm">
        <Title order={1} miw={0}>
          {title}
        </Title>
        {actions && <Group gap="xs">{actions}</Group>}
      </Group>
      {subtitle && (
        <Text size="sm" c="dimmed" mt={4} component="div">
          {subtitle}
        </Text>
      )}
      <Space h="md" />
      {children}
    </Box>
  );
}
