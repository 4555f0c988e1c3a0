import manifest from '../../package.json' with { type: 'json' }

/** The ranges of the peer dependencies that are not optional, by name. */
export const PEER_RANGES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(manifest.peerDependencies).filter(([name]) => !(name in manifest.peerDependenciesMeta)),
)
