// Times in the browser's time zone. Needs no browser, like the code that makes requests.
const padTwoDigits = (number: number) => String(number).padStart(2, "0");

function formatTimeZone(time: Date) {
  const offsetMinutes = -time.getTimezoneOffset();
  if (offsetMinutes === 0) return "UTC";
  const [hours, minutes] = [Math.floor(Math.abs(offsetMinutes) / 60), Math.abs(offsetMinutes) % 60];
  return `UTC${offsetMinutes > 0 ? "+" : "-"}${hours}${minutes > 0 ? `:${padTwoDigits(minutes)}` : ""}`;
}

// Parts of formatDateTime(), for a gutter or the axis of a chart.
export const formatDate = (time: Date) =>
  `${time.getFullYear()}-${padTwoDigits(time.getMonth() + 1)}-${padTwoDigits(time.getDate())}`;
export const formatHourMinute = (time: Date) => `${padTwoDigits(time.getHours())}:${padTwoDigits(time.getMinutes())}`;
export const formatTimeOfDay = (time: Date) => `${formatHourMinute(time)}:${padTwoDigits(time.getSeconds())}`;

// "2026-01-02 15:04:05 UTC+8" in every language, in the browser's time zone.
export const formatDateTime = (time: Date) => `${formatDate(time)} ${formatTimeOfDay(time)} ${formatTimeZone(time)}`;

// As a node writes a time into a sentence. One that is quoted, or part of a name, is a user's text.
const nodeTime = /(?<![\w"'“=/-])\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z(?![\w"”/-])/g;

// Returns a message of a node with its times in the form of formatDateTime().
export const localizeTimes = (message: string) =>
  message.replace(nodeTime, (text) => (Number.isNaN(Date.parse(text)) ? text : formatDateTime(new Date(text))));
