/** Makes Node.js load the package's large chunks through the code cache. */
import { posix } from 'node:path'

/** A smaller chunk takes less time to compile than to load through another file. */
const MIN_CHUNK_LENGTH = 50_000
const IMPORT_LINES = /^(?:import .*;\n)*/
const EXPORT_LINE = /\nexport \{ (.*) \};\n?$/

/**
 * A Vite plugin that redirects each import of a large chunk to `#chunks/NAME`. For a bundler, package.json maps that
 * back to the chunk. For Node.js, it maps it to a loader that this plugin writes, and that uses `cli/code-cache`.
 */
export const cachedChunks = {
  name: 'cached-chunks',
  generateBundle(_, bundle) {
    const chunks = Object.values(bundle).filter(({ type }) => type === 'chunk')
    const cached = new Map(chunks.filter(canRunAsScript).map((chunk) => [chunk.fileName, chunk]))
    for (const chunk of chunks)
      chunk.code = chunk.code.replaceAll(
        /(?<=^import (?:.* from )?"|^export .* from "|\bimport\(")\.[^"]+/gm,
        (path) =>
          cached.has(posix.join(posix.dirname(chunk.fileName), path)) ? `#chunks/${posix.basename(path, '.js')}` : path,
      )
    for (const { fileName, code } of cached.values()) {
      const source = renderLoader(posix.basename(fileName), code)
      this.emitFile({ type: 'asset', fileName: fileName.replace(/\.js$/, '.loader.js'), source })
    }
  },
}

/** A script has no `import()` or `import.meta`, and cannot update a variable that it has exported. */
function canRunAsScript({ code, isEntry }) {
  if (isEntry || code.length < MIN_CHUNK_LENGTH || !EXPORT_LINE.test(code)) return false
  if (/\bimport(\(|\.meta)/.test(code)) return false
  const variables = new Set(code.match(/(?<=^let )[\w$]+/gm))
  return !listExports(code).some(([local]) => variables.has(local))
}

/** Parses `a as b, c` into `[['a', 'b'], ['c', 'c']]`. */
const parseSpecifiers = (text) => text.split(', ').map((each) => [each.split(' as ')[0], each.split(' as ').at(-1)])
const listExports = (code) => parseSpecifiers(EXPORT_LINE.exec(code)[1])

function renderLoader(name, code) {
  const [header] = IMPORT_LINES.exec(code)
  const clauses = [...header.matchAll(/^import (.*) from "/gm)].map(([, clause]) => clause.replaceAll(/\{ | \}/g, ''))
  const imported = clauses.flatMap(parseSpecifiers).map(([, local]) => local)
  const exported = listExports(code)
  return `${header}import { evaluateChunk } from '../cli/code-cache.js'
const [${exported.map((_, i) => `$export${i}`)}] = evaluateChunk(new URL('./${name}', import.meta.url), {
  importLines: ${header.split('\n').length - 1},
  imports: { ${imported} },
  exports: ${JSON.stringify(exported.map(([local]) => local))},
})
export { ${exported.map(([, alias], i) => `$export${i} as ${alias}`)} }
`
}
