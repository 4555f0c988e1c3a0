/** How the bundles are built: those for browsers, for Node, and the one file from which a live cluster starts. */
import { join, resolve } from 'node:path'

/**
 * For browsers: `machines` and `runtime` share their parts, so that both know one contract.
 * @param {string} root the repository
 * @param {string} outDir
 * @param {Record<string, string>} more further entries by name: files from the root
 * @returns a configuration for vite's `build`
 */
export const bundled = (root, outDir, more = {}) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  build: {
    lib: {
      entry: Object.fromEntries(
        Object.entries({ 'kube-orrery': 'machines/index.ts', runtime: 'runtime/index.ts', ...more }).map(
          ([name, file]) => [name, join(root, file)],
        ),
      ),
      formats: ['es'],
      fileName: (_format, name) => `${name}.js`,
    },
    outDir,
    emptyOutDir: true,
    target: 'es2022',
    minify: true,
    chunkSizeWarningLimit: 10_000,
  },
})

/**
 * For Node: the entries, and for all of them one file with the machines and the kernel (decision 13).
 * @param {string} root the repository
 * @param {string} outDir
 * @param {Record<string, string>} entries by name: files from the root
 */
export const packaged = (root, outDir, entries) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  plugins: [{ name: 'constant names', renderChunk: inOneFunction }],
  build: {
    ssr: true,
    outDir,
    target: 'node20',
    minify: false,
    sourcemap: true,
    rolldownOptions: {
      input: Object.fromEntries(Object.entries(entries).map(([name, file]) => [name, resolve(root, file)])),
      output: {
        topLevelVar: false,
        chunkFileNames: 'node/[name].js',
        sourcemapExcludeSources: true,
        codeSplitting: { groups: [{ name: MODEL, test: /machines[\\/]cluster[\\/]create\.ts$/ }] },
      },
    },
  },
})
/** All that `createCluster` needs. */
const MODEL = 'model'

/**
 * V8 takes the functions of a module for variables, and looks before each call whether they are still the same; those
 * inside a function it knows to be constant. Every line stays where it is, so the source map stays true.
 */
function inOneFunction(code, { name }) {
  if (name !== MODEL) return null
  const { body } = this.parse(code)
  const { end } = body.findLast(({ type }) => type === 'ImportDeclaration')
  const { start, specifiers } = body.find(({ type }) => type === 'ExportNamedDeclaration')
  const names = `{ ${[...new Set(specifiers.map(({ local }) => local.name))].join(', ')} }`
  const inside = `const ${names} = (function () {${code.slice(end, start)}return ${names} })();`
  return { code: `${code.slice(0, end)}${inside}${code.slice(start)}`, map: null }
}

/**
 * For Node: `serve`, `time` and `fault` with all that they need, as one CommonJS file for quick.js.
 * @param {string} root the repository
 * @param {string} outDir
 */
export const live = (root, outDir) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  ssr: { noExternal: true },
  plugins: [{ name: 'ascii', generateBundle: inAscii }],
  build: {
    ssr: join(root, 'cli/serve/main.ts'),
    outDir,
    target: 'node20',
    minify: false,
    rolldownOptions: {
      output: {
        format: 'cjs',
        topLevelVar: false,
        comments: { jsdoc: false },
        codeSplitting: false,
        entryFileNames: 'main.cjs',
      },
    },
  },
})

/** One `…` in four megabytes, and an engine decodes all of them and keeps them in twice the space. */
function inAscii(_options, files) {
  const escaped = (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`
  for (const file of Object.values(files)) file.code = file.code.replace(/[\u0080-\uffff]/g, escaped)
}
