// Texts stand beside the component that shows them, in both languages; the compiler refuses one that lacks a language.
//
//   const texts = defineTexts("audit", { en: { found_one: "{{count}} record", … }, zh: { found_other: "…", … } });
//   const t = useTexts(texts);
//   t("found", { count: 3 })
import i18next from "i18next";
import { initReactI18next, useTranslation } from "react-i18next";

import { loadErrors } from "./errors";

export const languages = { en: "English", zh: "中文" } as const;
export type Language = keyof typeof languages;

// "found" of "found_one" and "found_other". Chinese has only the latter.
type Key<K> = K extends `${infer Base}_one` | `${infer Base}_other` ? Base : K;

export interface Texts<K> {
  namespace: string;
  key?: K; // only its type counts
}

const chosen = localStorage.getItem("language");
const initial: Language =
  chosen === "en" || chosen === "zh"
    ? chosen
    : navigator.languages.find((one) => /^(en|zh)/.test(one))?.startsWith("zh")
      ? "zh"
      : "en";

void i18next.use(initReactI18next).init({
  lng: initial,
  fallbackLng: false,
  resources: {},
  interpolation: { escapeValue: false }, // React escapes
  initAsync: false,
});

void loadErrors();

const showLanguage = () => {
  document.documentElement.lang = i18next.language === "zh" ? "zh-CN" : "en";
};
showLanguage();

export function setLanguage(language: Language) {
  localStorage.setItem("language", language);
  void i18next.changeLanguage(language);
  void loadErrors();
  showLanguage();
}

export const language = () => i18next.language as Language;

export function defineTexts<const T extends Record<string, string>>(
  namespace: string,
  { en, zh }: { en: T; zh: { [K in Exclude<keyof T, `${string}_one`>]: string } },
): Texts<Key<keyof T & string>> {
  i18next.addResourceBundle("en", namespace, en);
  i18next.addResourceBundle("zh", namespace, zh);
  return { namespace };
}

export type Translate<K> = (key: K, values?: Record<string, string | number>) => string;

// What useTexts(texts) gives: for a component that gets it from the one around it.
export type TranslateOf<T> = T extends Texts<infer K> ? Translate<K> : never;

// Draws the component again when the language changes.
export function useTexts<K extends string>(texts: Texts<K>): Translate<K> {
  const { t } = useTranslation(texts.namespace);
  return t as unknown as Translate<K>;
}

// Outside of components: for what is shown once.
export const translate =
  <K extends string>(texts: Texts<K>): Translate<K> =>
  (key, values) =>
    i18next.t(key, { ns: texts.namespace, ...values });
