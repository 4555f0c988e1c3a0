/** The Vite configuration of the package's code. */
import { resolve } from 'node:path'
import { readJson } from './install.js'

const PEERS = Object.keys(readJson('package.json').peerDependencies)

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
    rolldownOptions: {
      // For 'node', the bundler imports node:module into a chunk that the browser-safe entry points share.
      platform: 'neutral',
      // Vite would replace an optional peer dependency that is not installed with an empty module.
      external: (id) => PEERS.some((name) => `${id}/`.startsWith(`${name}/`)),
      input: Object.fromEntries(Object.entries(entries).map(([name, file]) => [name, resolve(root, file)])),
      output: { chunkFileNames: 'node/[name].js' },
    },
  },
})
