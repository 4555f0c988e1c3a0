/** Bundles cli/programs/runtime, the stand-in for Node.js that every program includes, with its libraries. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

const PATCHES = [
  // This library takes the prototype of async iterators from an empty generator, which must not be lowered.
  { filter: /node-inspect-extracted/, from: 'async function*(){}', to: 'Function("return $&")()' },
  // On Linux, a backslash is part of a file's name.
  { filter: /pathe.dist.shared/, from: String.raw`replace(/\\/g, "/")`, to: 'toString()' },
  // Node passes on the constructor's options.
  { filter: /node_modules.events.events\.js/, from: 'init.call(this)', to: 'init.apply(this, arguments)' },
  // Node does not warn about `url.parse`.
  { filter: /unenv.dist.runtime.node.url\.mjs/, from: 'urlParseWarned = false', to: 'urlParseWarned = true' },
]

const patchLibraries = {
  name: 'patch-libraries',
  setup({ onLoad }) {
    for (const { filter, from, to } of PATCHES)
      onLoad({ filter }, ({ path }) => ({ contents: readFileSync(path, 'utf8').replaceAll(from, to) }))
  },
}

export async function buildRuntime() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: ['cli/programs/runtime/index.ts'],
    bundle: true,
    write: false,
    metafile: true,
    format: 'cjs',
    platform: 'node',
    target: 'es2022',
    // The engine would run this syntax on the host's promises.
    supported: { 'async-await': false, 'async-generator': false, 'for-await': false, 'dynamic-import': false },
    minifyWhitespace: true,
    legalComments: 'none',
    logLevel: 'error',
    // readable-stream asks for the npm packages of these names.
    external: ['process/', 'abort-controller'],
    plugins: [patchLibraries],
  })
  return { code: outputFiles[0].text, files: Object.keys(metafile.inputs) }
}
