// What pictures.ts and recording.ts share.
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { binaryPath } from "./node.ts";

export const root = join(import.meta.dirname, "../..");
const scratch = mkdtempSync(join(tmpdir(), "pictures-"));
process.on("exit", () => rmSync(scratch, { recursive: true }));

// Without them, the browser would silently use fallback fonts.
export function requireFonts() {
  for (const font of ["Inter", "JetBrains Mono", "Noto Sans CJK SC"]) {
    if (execFileSync("fc-list", [font]).length === 0) throw new Error(`${font} is missing: script/bootstrap pictures`);
  }
}

// A node that is started with `environment` runs in the past, so that its history has believable times.
export function createFakeClock(minutesAgo: number) {
  const library = join(dirname(binaryPath), "tests/libshifted_clock.so");
  if (!existsSync(library)) throw new Error(`${library} is missing: build the target shifted_clock`);
  const file = join(scratch, "clock");
  // struct Shift of tests/cluster/shifted_clock.cc. The node has mapped the file, so it is changed in place.
  const write = (minutes: number, flag: string) =>
    writeFileSync(file, BigInt64Array.of(BigInt(-60 * minutes), 0n, 0n, 0n), { flag });
  write(minutesAgo, "w");
  return {
    environment: { LD_PRELOAD: library, SHIFTED_CLOCK: file },
    setMinutesAgo: (minutes: number) => write(minutes, "r+"),
  };
}

// Writes a PNG, or a GIF of several frames. With 256 colors a picture has a third of the size. The most frequent ones stay
// exact: the octree alone makes light gray white. The build of the documentation has installed Pillow.
export function saveImage(name: string, frames: { png: Buffer; milliseconds?: number }[]) {
  const script = `import base64, io, json, sys; from PIL import Image
def reduced(png):
    full = Image.open(io.BytesIO(base64.b64decode(png))).convert("RGB")
    frequent = [color for _, color in sorted(full.getcolors(1 << 24), reverse=True)[:64]]
    exact = {color: 192 + number for number, color in enumerate(frequent)}
    small = full.quantize(192, Image.Quantize.FASTOCTREE)
    small.putpalette((small.getpalette() + [0] * 576)[:576] + [part for color in frequent for part in color])
    small.putdata([exact.get(color, near) for color, near in zip(full.get_flattened_data(), small.tobytes())])
    return small
pngs, durations = zip(*json.load(sys.stdin))
first, *more = map(reduced, pngs)
first.save(sys.argv[1], optimize=True, **(dict(append_images=more, duration=durations, loop=0) if more else {}))`;
  execFileSync("python3", ["-c", script, join(root, "docs/images", name)], {
    env: { PYTHONPATH: join(root, "build/release/documentation/packages"), ...process.env },
    input: JSON.stringify(frames.map(({ png, milliseconds }) => [png.toString("base64"), milliseconds])),
  });
}
