/**
 * A module hook (`node --import`) that resolves the package's name to its source. The example scenarios import it by
 * name, and must get the same simulator as the soak instead of the build.
 */
import { createRequire, register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

const { paths } = createRequire(import.meta.url)('../../tsconfig.json').compilerOptions

if (isMainThread) register(import.meta.url)

export function resolve(specifier, context, nextResolve) {
  const file = paths[specifier]?.[0]
  if (file === undefined) return nextResolve(specifier, context)
  return nextResolve(new URL(`../../${file}`, import.meta.url).href, context)
}
