/**
 * Makes the package's code check its required peer dependencies before it loads them. Node.js links every import before
 * it runs any code, so a check in an entry point would come after the `SyntaxError` for a missing export.
 */
import { createRequire } from 'node:module'
import { readJson } from './install.js'

const { peerDependencies, peerDependenciesMeta } = readJson('package.json')
const requiredPeers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta[name]?.optional)
const require = createRequire(import.meta.url)
const PEER_IMPORT = new RegExp(`(?<=^import (?:.* from )?")(?:${requiredPeers.join('|')})(?:/[^"]*)?(?=";$)`, 'gm')

/**
 * A Rolldown plugin that redirects each static import of a peer to `#peers/NAME`. For a bundler, package.json maps that back
 * to the peer. For Node.js, it maps it to a loader that this plugin writes, and that uses the entry `cli/common/peers`.
 */
export const peerLoaders = {
  name: 'peer-loaders',
  generateBundle(_, bundle) {
    const chunks = Object.values(bundle).filter(({ type }) => type === 'chunk')
    for (const specifier of new Set(chunks.flatMap(({ code }) => code.match(PEER_IMPORT) ?? [])))
      this.emitFile({ type: 'asset', fileName: `peers/${specifier}.js`, source: renderLoader(specifier) })
    for (const chunk of chunks) chunk.code = chunk.code.replaceAll(PEER_IMPORT, '#peers/$&')
  },
}

function renderLoader(specifier) {
  const dist = '../'.repeat(specifier.split('/').length)
  return `import { requirePeer } from '${dist}cli/common/peers.js'
export const { ${Object.keys(require(specifier)).join(', ')} } = requirePeer('${specifier}')
`
}
