/** Vite configurations for the browser and Node builds. */
import { join, resolve } from 'node:path'

/**
 * Returns the Vite configuration for browsers. The entries share chunks, so there is only one copy of the runtime.
 *
 * @param {string} root The repository root.
 * @param {string} outDir
 * @param {Record<string, string>} extraEntries Additional entry files by name, relative to the root.
 */
export const createBrowserBuildConfig = (root, outDir, extraEntries = {}) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  build: {
    lib: {
      entry: Object.fromEntries(
        Object.entries({ 'kube-orrery': 'machines/index.ts', runtime: 'runtime/index.ts', ...extraEntries }).map(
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
 * Returns the Vite configuration for Node: one file per entry, with shared code in common chunks. Dependencies are not
 * bundled.
 *
 * @param {string} root The repository root.
 * @param {string} outDir
 * @param {Record<string, string>} entries Entry files by name, relative to the root.
 */
export const createNodeBuildConfig = (root, outDir, entries) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  build: {
    ssr: true,
    outDir,
    emptyOutDir: false,
    target: 'node20',
    minify: false,
    sourcemap: true,
    rolldownOptions: {
      // For 'node', the bundler imports node:module into a chunk that the browser-safe entry points share.
      platform: 'neutral',
      input: Object.fromEntries(Object.entries(entries).map(([name, file]) => [name, resolve(root, file)])),
      output: {
        chunkFileNames: 'node/[name].js',
        sourcemapExcludeSources: true,
      },
    },
  },
})
