// Every colour of the theme as text, as a badge and as a button with a contrast of at least 4.5 (WCAG 2.2 AA), so that
// no page has to think of it. Mantine's own shades are up to 2.5 only.
import { darken, lighten, luminance, type CSSVariablesResolver, type MantineTheme } from "@mantine/core";

const wanted = 4.6; // a little more: browsers round

function contrast(one: string, other: string) {
  const [dark, light] = [luminance(one), luminance(other)].sort((a, b) => a - b) as [number, number];
  return (light + 0.05) / (dark + 0.05);
}

// The colour itself, or as much darker (lighter) as it takes on all of these backgrounds.
function readable(color: string, change: typeof darken, ...backgrounds: string[]) {
  let part = 0;
  while (part < 1 && backgrounds.some((background) => contrast(change(color, part), background) < wanted)) part += 0.03;
  return change(color, Math.min(part, 1));
}

function variablesOf(name: string, theme: MantineTheme) {
  const shades = theme.colors[name] as readonly string[];
  const shade = (index: number) => shades[index] as string;
  const { gray, dark } = theme.colors as Record<string, readonly string[]> as { gray: string[]; dark: string[] };
  const start = `--mantine-color-${name}`;
  const filled = readable(shade(7), darken, "#fff");
  const text = readable(shade(7), darken, "#fff", gray[1] as string, shade(0));
  const textOnDark = readable(shade(4), lighten, dark[5] as string);
  const both = { [`${start}-filled`]: filled, [`${start}-filled-hover`]: darken(filled, 0.12) };
  return {
    light: {
      ...both,
      [`${start}-text`]: text,
      [`${start}-outline`]: text,
      [`${start}-light-color`]: readable(shade(9), darken, shade(2)),
    },
    dark: { ...both, [`${start}-text`]: textOnDark, [`${start}-outline`]: textOnDark },
  };
}

export const readableColors: CSSVariablesResolver = (theme) => {
  const colors = Object.keys(theme.colors)
    .filter((name) => name !== "dark")
    .map((name) => variablesOf(name, theme));
  const grey = (color: string) => ({ "--mantine-color-dimmed": color, "--mantine-color-placeholder": color });
  return {
    variables: {},
    light: Object.assign(
      { ...grey("#5c636b"), "--mantine-color-error": "var(--mantine-color-failure-text)" },
      ...colors.map(({ light }) => light),
    ) as Record<string, string>,
    dark: Object.assign(
      { ...grey("#a6a6a6"), "--mantine-color-error": "var(--mantine-color-failure-text)" },
      ...colors.map(({ dark }) => dark),
    ) as Record<string, string>,
  };
};
