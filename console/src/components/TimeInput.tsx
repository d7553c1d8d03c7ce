import { TextInput, type TextInputProps } from "@mantine/core";

// The browser's field knows local times without a zone.
const toInputValue = (time: string | undefined, withSeconds: boolean) => {
  const at = new Date(time ?? "");
  if (Number.isNaN(at.getTime())) return "";
  return new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, withSeconds ? 19 : 16);
};

const fromInputValue = (value: string) => {
  const at = new Date(value);
  return Number.isNaN(at.getTime()) ? undefined : at.toISOString();
};

export const minutesAgo = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString();

interface Props extends Omit<TextInputProps, "value" | "onChange"> {
  value: string | undefined; // RFC 3339
  onChange: (time: string | undefined) => void; // in UTC
}

export function TimeInput({ value, onChange, ...rest }: Props) {
  return (
    <TextInput
      {...rest}
      type="datetime-local"
      value={toInputValue(value, rest.step === 1)}
      onChange={(event) => onChange(fromInputValue(event.currentTarget.value))}
    />
  );
}
