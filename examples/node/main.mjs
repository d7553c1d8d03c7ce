import { open } from "config-center";
import { z } from "zod";

const schema = z.object({ greeting: z.string().default("hello") });
// `persistent` keeps this process alive. A server does not need it.
const config = await open("prod/shop", { schema, persistent: true });
config.onChange(({ greeting }) => console.log(`greeting: ${greeting}`));
