/** CEL regular expression functions, with Go's RE2 syntax (k8s.io/apiserver/pkg/cel/library/regex.go). */
import { compileRegexp } from '#base/encoding/go-regexp'
import type { CelLibrary } from '../engine.ts'

const findAll = (text: string, pattern: string, limit = -1n): readonly string[] =>
  compileRegexp(pattern).re2().findAll(text, Number(limit)) ?? []
const matches = (text: string, pattern: string): boolean => compileRegexp(pattern).test(text)

export const CEL_REGEX_LIBRARY: CelLibrary = {
  functions: {
    'matches(string, string): bool': matches,
    'string.matches(string): bool': matches,
    'string.find(string): string': (text: string, pattern: string) => findAll(text, pattern, 1n)[0] ?? '',
    'string.findAll(string): list<string>': findAll,
    'string.findAll(string, int): list<string>': findAll,
  },
}
