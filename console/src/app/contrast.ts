// Every colour of the theme as text, as a badge and as a button with a contrast of at least 4.5 (WCAG 2.2 AA), so that
// no page has to think of it. Mantine's own shades are up to 2.5 only.
import { darken, lighten, luminance, type CSSVariablesResolver, type MantineTheme } from "@mantine/core";

const minContrast = 4.6; // a little more: browsers round

function contrast(item: string, other: string) {
  const [dark, light] = [luminance(item), luminance(other)].sort((a, b) => a - b) as [number, number];
  return (light + 0.05) / (dark + 0.05);
}

// The colour itself, or as much darker (lighter) as it takes on all of these backgrounds.
function ensureContrast(color: string, adjust: typeof darken, ...backgrounds: string[]) {
  let amount = 0;
  while (amount < 1 && backgrounds.some((background) => contrast(adjust(color, amount), background) < minContrast))
    amount += 0.03;
  return adjust(color, Math.min(amount, 1));
}

function colorVariables(name: string, theme: MantineTheme) {
  const shades = theme.colors[name] as readonly string[];
  const shade = (index: number) => shades[index] as string;
  const { gray, dark } = theme.colors as Record<string, readonly string[]> as { gray: string[]; dark: string[] };
  const start = `--mantine-color-${name}`;
  const filled = ensureContrast(shade(7), darken, "#fff");
  const text = ensureContrast(shade(7), darken, "#fff", gray[1] as string, shade(0));
  const textOnDark = ensureContrast(shade(4), lighten, dark[5] as string);
  const both = { [`${start}-filled`]: filled, [`${start}-filled-hover`]: darken(filled, 0.12) };
  return {
    light: {
      ...both,
      [`${start}-text`]: text,
      [`${start}-outline`]: text,
      [`${start}-light-color`]: ensureContrast(shade(9), darken, shade(2)),
    },
    dark: { ...both, [`${start}-text`]: textOnDark, [`${start}-outline`]: textOnDark },
  };
}

export const resolveAccessibleColors: CSSVariablesResolver = (theme) => {
  const colors = Object.keys(theme.colors)
    .filter((name) => name !== "dark")
    .map((name) => colorVariables(name, theme));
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
