/** Writes the licence notices of the site's scripts. The playground carries its own. */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { collectNotices, listBundledFiles, renderNotices } from '../licenses/notices.js'
import { TOOL_MODULES } from '../optional-tools.ts'

/** Browsers show a text file, but may download a Markdown file. */
export const SITE_NOTICES_FILE = 'third-party-licenses.txt'

/** Lists the `package.json` of the named tools and of their dependencies, direct or not. */
function listManifests(names) {
  const manifests = new Set(names.map((name) => join(TOOL_MODULES, name, 'package.json')))
  for (const manifest of manifests) {
    const { dependencies = {} } = JSON.parse(readFileSync(manifest, 'utf8'))
    for (const name of Object.keys(dependencies)) {
      if (name.startsWith('@types/')) continue
      // `resolve` itself fails for a package that does not export its manifest.
      const folders = createRequire(manifest).resolve.paths(name)
      manifests.add(folders.map((folder) => join(folder, name, 'package.json')).find(existsSync))
    }
  }
  return [...manifests]
}

/** A Vite plugin that writes the `SITE_NOTICES_FILE`. */
export const siteNotices = {
  name: 'site-notices',
  // The server's bundle only renders the pages, and is not published.
  apply: ({ build }) => !build?.ssr,
  generateBundle(_, bundle) {
    // Mermaid's script is copied ready-made, so the bundler does not see that it contains Mermaid's dependencies.
    const files = [...listBundledFiles(Object.values(bundle)), ...listManifests(['mermaid'])]
    this.emitFile({ type: 'asset', fileName: SITE_NOTICES_FILE, source: renderNotices(collectNotices(files)) })
  },
}
