/** Decides which file of the package `node FILE` means. */
import { resolveAbsolutePath } from '../files.ts'
import { type ImageWithEntry, isInFolder } from './image.ts'

export interface ResolvedScript {
  /** Relative to the package. */
  readonly file: string
  /** Whether only the name matches, because the image seems to arrange its files differently from the package. */
  readonly isAssumed: boolean
}

const removeExtension = (path: string): string => path.replace(/\.[cm]?[jt]sx?$/, '')

/** Counts the last segments that two paths have in common, ignoring their extensions. */
function countCommonSegments(a: string, b: string): number {
  const others = removeExtension(b).split('/').reverse()
  const segments = removeExtension(a).split('/').reverse()
  const firstDifference = segments.findIndex((segment, i) => segment !== others[i])
  return firstDifference < 0 ? segments.length : firstDifference
}

const isBuildOutput = ({ buildFolders }: ImageWithEntry, file: string): boolean =>
  buildFolders.some((folder) => isInFolder(file, folder))

/** `dist/jobs/index.js` has the name of the entry `src/index.ts`, but it comes from `src/jobs/index.ts` if that exists. */
function isNamedAfterEntry(image: ImageWithEntry, path: string): boolean {
  const count = countCommonSegments(path, image.entry)
  if (count === 0) return false
  return !image.modules.some((file) => !isBuildOutput(image, file) && countCommonSegments(path, file) > count)
}

function findFile(image: ImageWithEntry, file: string): string | undefined {
  const { entry, modules } = image
  const isBuiltEntry = isBuildOutput(image, file) && !isBuildOutput(image, entry) && isNamedAfterEntry(image, file)
  if (file === entry || isBuiltEntry) return entry
  // Dependencies are not listed, so Node.js itself resolves their files.
  return modules.includes(file) || isInFolder(file, 'node_modules') ? file : undefined
}

/** Tries the same names as Node.js, and then those that tsx adds. The empty path is the package itself. */
function findModule(image: ImageWithEntry, path: string): string | undefined {
  const name = path || resolveAbsolutePath(image.manifest.main ?? 'index.js', '/').slice(1)
  const files = ['', '.js', '/index.js', '.ts', '/index.ts'].map((suffix) => findFile(image, name + suffix))
  return files.find((file) => file !== undefined)
}

/** @param path An absolute path in the container. The result is undefined if the package lacks the file. */
export function resolveScript(image: ImageWithEntry, packageFolder: string, path: string): ResolvedScript | undefined {
  if (isInFolder(path, packageFolder)) {
    const file = findModule(image, path.slice(packageFolder.length + 1))
    if (file !== undefined) return { file, isAssumed: false }
  } else {
    const segments = path.split('/')
    for (let start = 1; start < segments.length; start++) {
      const file = findModule(image, segments.slice(start).join('/'))
      if (file !== undefined) return { file, isAssumed: true }
    }
  }
  return isNamedAfterEntry(image, path) ? { file: image.entry, isAssumed: true } : undefined
}

/** tsx takes `a.ts` for a missing `a.js`, and prefers it to the folder `a`. Any other path is returned as it is. */
export function toSourcePath({ modules }: ImageWithEntry, packageFolder: string, path: string): string {
  const exists = (candidate: string) => modules.some((file) => `${packageFolder}/${file}` === candidate)
  return [path, path.replace(/(?<=\.[cm]?)js$/, 'ts'), `${path}.js`, `${path}.ts`].find(exists) ?? path
}
