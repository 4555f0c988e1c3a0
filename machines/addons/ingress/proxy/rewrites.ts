/** Computes the path that a backend receives. */
import { compileRegexp } from '#base/encoding/go-regexp'
import type { PathModifier } from '../gateways/gateway-api.ts'

/** A target with a query, a scheme or a variable other than `$1` to `$9` is not simulated. */
export const isSupportedRewriteTarget = (target: string): boolean => /^\/(?:[^$?]|\$[1-9])*$/.test(target)

/** Applies `rewrite "PATTERN" TARGET break`, which replaces the whole path (`buildProxyPass` of ingress-nginx). */
export function applyRewriteTarget(path: string, pattern: string, target: string): string {
  const matcher = compileRegexp(pattern).matcher(path)
  if (!matcher.find()) return path
  return target.replace(/\$(\d)/g, (_, digit) => {
    const group = Number(digit)
    return group > matcher.groupCount() ? '' : (matcher.group(group) ?? '')
  })
}

const trimFinalSlash = (path: string): string => path.replace(/\/$/, '')

/** Applies an `HTTPPathModifier` of the Gateway API to a path that has matched `prefix`. */
export function applyPathModifier(path: string, prefix: string, modifier: PathModifier | undefined): string {
  const { replaceFullPath, replacePrefixMatch } = modifier ?? {}
  if (typeof replaceFullPath === 'string') return replaceFullPath || '/'
  if (typeof replacePrefixMatch !== 'string') return path
  const rest = path.slice(trimFinalSlash(prefix).length)
  return `${trimFinalSlash(replacePrefixMatch)}${rest}` || '/'
}
