// Messages are defined next to the component that shows them, in both languages; the compiler refuses one that lacks a language.
//
//   const messages = defineMessages("audit", { en: { found_one: "{{count}} record", … }, zh: { found_other: "…", … } });
//   const t = useMessages(messages);
//   t("found", { count: 3 })
import i18next from "i18next";
import { initReactI18next, useTranslation } from "react-i18next";

import { loadErrorMessages } from "./errors";

export const languages = { en: "English", zh: "中文" } as const;
export type Language = keyof typeof languages;

// "found" of "found_one" and "found_other". Chinese has only the latter.
type Key<K> = K extends `${infer Base}_one` | `${infer Base}_other` ? Base : K;

export interface MessageCatalog<K> {
  namespace: string;
  key?: K; // only its type counts
}

const selected = localStorage.getItem("language");
const initial: Language =
  selected === "en" || selected === "zh"
    ? selected
    : navigator.languages.find((getLanguage) => /^(en|zh)/.test(getLanguage))?.startsWith("zh")
      ? "zh"
      : "en";

void i18next.use(initReactI18next).init({
  lng: initial,
  fallbackLng: false,
  resources: {},
  interpolation: { escapeValue: false }, // React escapes
  initAsync: false,
});

void loadErrorMessages();

const updateDocumentLanguage = () => {
  document.documentElement.lang = i18next.language === "zh" ? "zh-CN" : "en";
};
updateDocumentLanguage();

export function setLanguage(getLanguage: Language) {
  localStorage.setItem("language", getLanguage);
  void i18next.changeLanguage(getLanguage);
  void loadErrorMessages();
  updateDocumentLanguage();
}

export const getLanguage = () => i18next.language as Language;

export function defineMessages<const T extends Record<string, string>>(
  namespace: string,
  { en, zh }: { en: T; zh: { [K in Exclude<keyof T, `${string}_one`>]: string } },
): MessageCatalog<Key<keyof T & string>> {
  i18next.addResourceBundle("en", namespace, en);
  i18next.addResourceBundle("zh", namespace, zh);
  return { namespace };
}

export type Translate<K> = (key: K, values?: Record<string, string | number>) => string;

// The type of the function that useMessages() returns for a catalog.
export type Translator<T> = T extends MessageCatalog<infer K> ? Translate<K> : never;

// Returns the translation function for a catalog, and re-renders when the language changes.
export function useMessages<K extends string>(messages: MessageCatalog<K>): Translate<K> {
  const { t } = useTranslation(messages.namespace);
  return t as unknown as Translate<K>;
}

// Returns a translation function for use outside React. Its results do not follow a language change.
export const translate =
  <K extends string>(messages: MessageCatalog<K>): Translate<K> =>
  (key, values) =>
    i18next.t(key, { ns: messages.namespace, ...values });
