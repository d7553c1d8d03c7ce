// pack_files.mjs SITE DIST OUT: the files below DIST, each as gzip, one after the other in OUT/SITE.bin, and OUT/SITE.cc,
// which puts them into the program and gives them to src/server/api/console/embedded_files.h as Site::SITE. OUT is the directory SITE of the
// build directory.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const [site, dist, out] = process.argv.slice(2);
const paths = readdirSync(dist, { recursive: true })
  .filter((path) => statSync(join(dist, path)).isFile())
  .sort();

const packed = [];
const spans = new Map(); // the same content is there once
const lines = [];
let size = 0;
for (const path of paths) {
  const content = readFileSync(join(dist, path));
  const digest = createHash("sha256").update(content).digest("hex").slice(0, 16);
  if (!spans.has(digest)) {
    // By the program, since what Node.js makes depends on its version and on the processor.
    const gzip = execFileSync("gzip", ["-9n"], { input: content, maxBuffer: Infinity });
    spans.set(digest, `{cc_${site} + ${size}, ${gzip.length}}`);
    packed.push(gzip);
    size += gzip.length;
  }
  lines.push(`    {${JSON.stringify(path)}, ${spans.get(digest)}, "${digest}"},\n`);
}

writeFileSync(join(out, `${site}.bin`), Buffer.concat(packed));
writeFileSync(
  join(out, `${site}.cc`),
  `// Made by cmake/pack_files.mjs. The compiler runs in the build directory.
#include "server/api/console/embedded_files.h"

__asm__(".section .rodata\\n.global cc_${site}\\ncc_${site}:\\n.incbin \\"${site}/${site}.bin\\"\\n.previous\\n");
extern "C" const char cc_${site}[${size}];

namespace cc::api::console {
namespace {

constexpr EmbeddedFile kFiles[] = {
${lines.join("")}};
[[maybe_unused]] const bool kEmbedded = register_embedded_files(AssetBundle::${site}, kFiles);

}  // namespace
}  // namespace cc::api::console
`,
);
