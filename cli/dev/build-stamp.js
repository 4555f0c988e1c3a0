/** Records the sources from which each part of `dist/`, such as `'code'` or `'types'`, was built. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { ROOT } from './install.js'

const SOURCE_FOLDERS = ['cli', 'machines', 'runtime']
const BUILD_CONFIG_FILES = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json']

const getStampPath = (part) => join(ROOT, 'dist', `${part}.sha256`)

function hashSources() {
  const sources = SOURCE_FOLDERS.flatMap((name) =>
    readdirSync(join(ROOT, name), { recursive: true, withFileTypes: true }),
  )
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(ROOT, join(parentPath, name)).replaceAll('\\', '/'))
  const hash = createHash('sha256')
  for (const file of [...BUILD_CONFIG_FILES, ...sources.sort()])
    hash.update(`\0${file}\0`).update(readFileSync(join(ROOT, file)))
  return hash.digest('hex')
}

/** Returns whether a build of the part has finished, and its sources have not changed since it began. */
export const isBuilt = (part) =>
  existsSync(getStampPath(part)) && readFileSync(getStampPath(part), 'utf8') === hashSources()

/** Calls `build`, unless the part is built. */
export async function buildIfOutdated(part, build) {
  if (isBuilt(part)) return
  const digest = hashSources()
  rmSync(getStampPath(part), { force: true })
  await build()
  writeFileSync(getStampPath(part), digest)
}
