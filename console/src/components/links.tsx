// Links with the look of Mantine's components, and addresses that the compiler checks:
//
//   <ButtonLink to="/apps/$app" params={{ app }} search={{ tab: "connect" }}>…</ButtonLink>
import type { ComponentProps, ReactNode } from "react";
import { Anchor, Button, Menu, type AnchorProps, type ButtonProps, type MenuItemProps } from "@mantine/core";
import { createLink } from "@tanstack/react-router";

import { configRouteParams, type ConfigAddress } from "../api/address";

type WithAnchorProps<P> = P & Omit<ComponentProps<"a">, keyof P>;

export const AnchorLink = createLink((props: WithAnchorProps<AnchorProps>) => <Anchor {...props} />);
export const ButtonLink = createLink((props: WithAnchorProps<ButtonProps>) => <Button component="a" {...props} />);
export const MenuLink = createLink((props: WithAnchorProps<MenuItemProps>) => <Menu.Item component="a" {...props} />);

interface ConfigLinkProps extends Omit<AnchorProps, "size"> {
  to: ConfigAddress;
  tab?: "text" | "history" | "instances" | "schema" | undefined;
  line?: number | undefined;
  revision?: number | undefined; // selected in the history
  children?: ReactNode;
}

export function ConfigLink({ to, tab, line, revision, children, ...styleProps }: ConfigLinkProps) {
  return (
    <AnchorLink
      to="/apps/$app/$env/$cluster/$"
      params={configRouteParams(to)}
      search={{ tab, line, revision }}
      inherit
      {...styleProps}
    >
      {children ?? to.name}
    </AnchorLink>
  );
}
