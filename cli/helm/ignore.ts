/** Reads a chart's `.helmignore`, so that a plan does not depend on `node_modules` or on the results of earlier runs. */
import { readFileSync, statSync } from 'node:fs'
import { basename, join, relative, sep } from 'node:path'
import { findUnsafeReason, isFile } from '../common/confine.ts'

/** Negations, `?` and character classes are left out. In Helm, no rule takes back what another has ignored. */
const SIMPLE_RULE = /^[ \t]*(\/?)([\w.~*-]+(?:\/[\w.~*-]+)*)(\/?)[ \t\r]*$/

/** Returns a predicate for the paths in a chart's folder. It is true only for paths that Helm certainly does not read. */
export function readIgnoreRules(chart: string): (path: string) => boolean {
  const file = join(chart, '.helmignore')
  if (!isFile(file) || findUnsafeReason(file, chart) !== undefined) return () => false
  const rules = readFileSync(file, 'utf8').split('\n').flatMap(parseRule)
  return (path) => {
    const name = relative(chart, path).replaceAll(sep, '/')
    return rules.some(({ pattern, isAnchored, needsFolder }) => {
      if (!pattern.test(isAnchored ? name : basename(name))) return false
      return !needsFolder || statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
    })
  }
}

function parseRule(line: string) {
  const [, root, glob, folderMark] = SIMPLE_RULE.exec(line) ?? []
  if (glob === undefined) return []
  const pattern = new RegExp(`^${glob.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}$`)
  return [{ pattern, isAnchored: root === '/' || glob.includes('/'), needsFolder: folderMark === '/' }]
}
