// Names in the path of a request. A name must never lead to another route.
import { ConsoleError } from "./errors";

// A config's name may contain "/", which is not encoded in the path.
export const encodePath = (value: string) => value.split("/").map(encodeURIComponent).join("/");

// Fills in the parameters of a path. Throws for a name that escaping cannot protect: browsers resolve "." and ".." even
// if they are escaped, and some proxies decode "%2F". No node accepts such a name.
export const fillPath = (path: string, parameters: Record<string, unknown>) =>
  path.replace(/\{(\w+)\}/g, (_, parameter: string) => {
    const name = String(parameters[parameter] ?? "");
    const isConfigName = parameter === "name" && path.endsWith("/{cluster}/{name}");
    if (name === "") throw new ConsoleError("name_empty");
    if (!isConfigName && name.includes("/")) throw new ConsoleError("name_has_slash", name);
    if (/(^|\/)\.\.?(\/|$)/.test(name)) throw new ConsoleError("name_is_dots", name);
    return encodePath(name);
  });
