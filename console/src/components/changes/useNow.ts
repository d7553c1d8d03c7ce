import { useEffect, useState } from "react";

// Returns the time in milliseconds, and renders the component again and again until `deadline` has passed.
export function useNow(deadline: string | undefined) {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (!deadline) return;
    const timer = setInterval(() => {
      const time = Date.now();
      setNow(time);
      if (time >= Date.parse(deadline)) clearInterval(timer);
    }, 250);
    return () => clearInterval(timer);
  }, [deadline]);
  return now;
}
