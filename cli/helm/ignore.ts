/** Reads a chart's `.helmignore`, so that a plan does not depend on `node_modules` or on the results of earlier runs. */
import { readFileSync, statSync } from 'node:fs'
import { basename, join, relative, sep } from 'node:path'
import { findUnsafeReason, isFile } from '../common/confine.ts'

/** Negations, escapes and unusual character classes are left out. In Helm, no rule takes back what another has ignored. */
const SIMPLE_SEGMENT = /^(?:[\p{L}\p{M}\p{N}_ .~*?@+=,:%&$#'(){}-]|\[(?:a-z|A-Z|0-9|\w)+\])+$/u
/** Helm adds this rule to those of every chart. */
const DEFAULT_RULE = 'templates/.?*'

/** Returns a predicate for the paths in a chart's folder. It is true only for paths that Helm certainly does not read. */
export function readIgnoreRules(chart: string): (path: string) => boolean {
  const file = join(chart, '.helmignore')
  const isReadable = isFile(file) && findUnsafeReason(file, chart) === undefined
  const text = isReadable ? readFileSync(file, 'utf8').replace(/^\uFEFF/, '') : ''
  const rules = [DEFAULT_RULE, ...text.split('\n')].flatMap(parseRule)
  return (path) => {
    const name = relative(chart, path).replaceAll(sep, '/')
    return rules.some(({ pattern, isAnchored, needsFolder }) => {
      if (!pattern.test(isAnchored ? name : basename(name))) return false
      return !needsFolder || statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
    })
  }
}

function parseRule(line: string) {
  const rule = line.replace(/^[ \t]+|[ \t\r]+$/g, '')
  const glob = rule.replace(/^\/|\/$/g, '')
  if (rule.startsWith('#') || !glob.split('/').every((segment) => SIMPLE_SEGMENT.test(segment))) return []
  const escaped = glob.replace(/[.+$(){}]/g, '\\$&')
  const pattern = new RegExp(`^${escaped.replaceAll('*', '[^/]*').replaceAll('?', '[^/]')}$`, 'u')
  return [{ pattern, isAnchored: rule.startsWith('/') || glob.includes('/'), needsFolder: rule.endsWith('/') }]
}
