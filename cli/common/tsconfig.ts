/** Finds the TypeScript project that a file of the user belongs to. */
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import type { TsConfigResult } from 'get-tsconfig'
import { getErrorMessage } from '#actor-model/base/error-message'
import { isFile } from './confine.ts'

const require = createRequire(import.meta.url)

export interface Project {
  /** With `extends` applied. */
  readonly tsconfig?: TsConfigResult | undefined
  /** Why a configuration could not be read. That matters only if an import is not found without it. */
  readonly problem?: string | undefined
}

/** Returns the nearest `tsconfig.json` or `jsconfig.json`, or the one among its `references` that includes the file. */
export function findProject(file: string): Project {
  // Most runs import this module without calling it, and should not load the package.
  const { createFilesMatcher, findTsconfig, parseTsconfig } = require('get-tsconfig') as typeof import('get-tsconfig')
  const folder = dirname(file)
  const found = ['tsconfig.json', 'jsconfig.json'].flatMap((name) => findTsconfig(folder, name) ?? [])
  const paths = new Set(found.sort((a, b) => b.length - a.length).slice(0, 1))
  const others: TsConfigResult[] = []
  let problem: string | undefined
  for (const path of paths) {
    try {
      const tsconfig = { path, config: parseTsconfig(path) }
      if (createFilesMatcher(tsconfig)(file)) return { tsconfig }
      others.push(tsconfig)
      for (const reference of tsconfig.config.references ?? []) {
        const target = resolve(dirname(path), reference.path)
        paths.add(isFile(target) ? target : join(target, 'tsconfig.json'))
      }
    } catch (error) {
      problem ??= `${path} cannot be read: ${getErrorMessage(error)}`
    }
  }
  // Many projects exclude their tests from the build, and still use its aliases in them.
  return { tsconfig: others.find(({ config }) => config.compilerOptions?.paths) ?? others[0], problem }
}
