/** The Vite configuration of the package's code. */
import { resolve, sep } from 'node:path'
import { BUNDLED, readJson } from './install.js'

const PEERS = Object.keys(readJson('package.json').peerDependencies)

/**
 * Node.js loads a few large files faster than many small ones. Each of these entries gets one chunk for each folder,
 * with the modules that it imports and that no earlier entry does. Entries that need little therefore come first.
 */
const CHUNK_ENTRIES = {
  help: 'cli/main.ts',
  real: 'cli/real-cluster/worker/main.ts',
  relay: 'cli/operator/relay-thread.ts',
  core: 'runtime/index.ts',
  cluster: 'machines/simulator/cluster/create.ts',
  testing: 'cli/library/vitest/index.ts',
}
const CHUNKS = Object.entries(CHUNK_ENTRIES).flatMap(([name, entry]) =>
  ['runtime', 'machines'].map((folder) => ({ name: `${folder}-${name}`, entry, folder })),
)

function createChunkGroup(root, { name, entry, folder }) {
  const toId = (path) => resolve(root, path).replaceAll(sep, '/')
  let imported
  return {
    debugName: name,
    name(id, context) {
      imported ??= listImportedModules(toId(entry), context)
      return imported.has(id) && id.startsWith(`${toId(folder)}/`) ? name : undefined
    },
  }
}

/** Lists the modules that a module imports statically, directly or not. */
function listImportedModules(entryId, context) {
  const ids = new Set([entryId])
  for (const id of ids) for (const each of context.getModuleInfo(id)?.importedIds ?? []) ids.add(each)
  return ids
}

/**
 * Returns the Vite configuration for Node: one file per entry, with shared code in common chunks.
 *
 * @param {string} root The repository root.
 * @param {string} outDir
 * @param {Record<string, string>} entries Entry files by name, relative to the root.
 */
export const createNodeBuildConfig = (root, outDir, entries) => ({
  root,
  configFile: false,
  logLevel: 'warn',
  ssr: { noExternal: BUNDLED },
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
      // The type declarations carry the documentation.
      output: {
        chunkFileNames: 'node/[name].js',
        comments: { jsdoc: false },
        codeSplitting: { groups: CHUNKS.map((chunk) => createChunkGroup(root, chunk)) },
      },
    },
  },
})
