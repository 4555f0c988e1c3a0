/**
 * Resolves the aliases, merge keys and repeated keys of a document, so that no reader has to know of them. The `yaml`
 * package would take quadratic time for each of these. Here an alias shares the node of its anchor, so the cost depends
 * on the length of the text, and a limit is found to be exceeded before anything has been expanded.
 */
import { isAlias, isMap, isScalar, isSeq, type Node, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml'
import { LIMITS } from '#actor-model/options/limits'
import { type AliasUsage, isExcessiveAliasing } from './aliasing.ts'
import { YamlRefusalError, type YamlRefusalReason } from './errors.ts'
import { formatGoKey } from './scalars.ts'

/**
 * The rules by which a text is read.
 *
 * - `kubectl`: YAML 1.1 as kubectl, Helm and the API server read it. `yes` is true and `0644` is octal. Of a repeated
 *   key the last value counts, and a merge key overrides the keys before it.
 * - `config`: YAML 1.2 with merge keys, for files such as Orrery's own. A repeated key is an error.
 * - `strings`: Every scalar is a string, and maps keep all their entries, including repeated keys and `<<`.
 */
export type YamlDialect = 'kubectl' | 'config' | 'strings'

/** A later entry of a map with the key of an earlier one. */
export type RepeatedKey = Pair<Scalar, Node | null>

type Entry = Pair<Node | null, Node | null>

/** The size of a node with its aliases expanded. */
interface Size {
  readonly values: number
  readonly characters: number
  readonly depth: number
}

interface Anchor {
  /** Absent while the anchored node is being resolved. */
  resolved?: Size & { readonly node: Node }
}

const refuse = (reason: YamlRefusalReason, node: Node | null): YamlRefusalError =>
  new YamlRefusalError(reason, node?.range ?? undefined)

function isMergeKey(key: Node | null): boolean {
  if (!isScalar(key) || key.source !== '<<') return false
  return key.tag === undefined ? key.type === 'PLAIN' : key.tag === 'tag:yaml.org,2002:merge'
}

/** Leaves the collection as it was written, for those who edit the text. */
function withItems(collection: YAMLMap | YAMLSeq, items: readonly unknown[]): Node {
  const isUnchanged = items.length === collection.items.length && items.every((item, i) => item === collection.items[i])
  if (isUnchanged) return collection
  const copy = isMap(collection) ? new YAMLMap() : new YAMLSeq()
  return Object.assign(copy, { items, range: collection.range })
}

/** Resolves one document. */
export class YamlResolver {
  readonly repeatedKeys: RepeatedKey[] = []
  private readonly dialect: YamlDialect
  private readonly maxDepth: number
  private readonly usage: AliasUsage
  private readonly anchors = new Map<string, Anchor>()
  private values = 0
  private aliasedValues = 0
  private characters = 0
  /** The greatest depth that was reached inside the innermost open anchor. */
  private reachedDepth = 0

  constructor(dialect: YamlDialect, maxDepth: number, usage: AliasUsage) {
    this.dialect = dialect
    this.maxDepth = maxDepth
    this.usage = usage
  }

  /**
   * @param depth The number of collections around the node.
   * @throws {YamlRefusalError}
   */
  resolve(node: Node | null, depth = 0): Node | null {
    if (node === null) return null
    if (isAlias(node)) return this.resolveAlias(node, this.anchors.get(node.source), depth)
    if (node.anchor === undefined) return this.resolveContent(node, depth)
    const anchor: Anchor = {}
    this.anchors.set(node.anchor, anchor)
    const { values, characters, reachedDepth } = this
    this.reachedDepth = depth
    anchor.resolved = {
      node: this.resolveContent(node, depth),
      values: this.values - values,
      characters: this.characters - characters,
      depth: this.reachedDepth - depth,
    }
    this.reachedDepth = Math.max(this.reachedDepth, reachedDepth)
    return anchor.resolved.node
  }

  private resolveAlias(alias: Node, anchor: Anchor | undefined, depth: number): Node {
    if (anchor === undefined) throw refuse('unknown-anchor', alias)
    const { resolved } = anchor
    if (resolved === undefined) throw refuse('circular-alias', alias)
    this.reach(depth + resolved.depth, alias)
    this.values += resolved.values + 1
    this.aliasedValues += resolved.values
    this.characters += resolved.characters
    if (isExcessiveAliasing(this.values, this.aliasedValues)) throw refuse('excessive-aliasing', alias)
    this.usage.values += resolved.values
    this.usage.characters += resolved.characters
    if (this.usage.values > LIMITS.aliasedValues.max) throw refuse('aliased-values', alias)
    if (this.usage.characters > LIMITS.aliasedSize.max) throw refuse('aliased-size', alias)
    return resolved.node
  }

  private reach(depth: number, node: Node): void {
    if (depth > this.maxDepth) throw refuse('too-deep', node)
    this.reachedDepth = Math.max(this.reachedDepth, depth)
  }

  private resolveContent(node: Scalar | YAMLMap | YAMLSeq, depth: number): Node {
    this.values++
    if (isScalar(node)) {
      this.characters += node.source?.length ?? 0
      return node
    }
    this.reach(depth + 1, node)
    const items: unknown[] = []
    if (isMap(node)) {
      for (const entry of node.items) items.push(this.resolveEntry(entry as Entry, depth + 1))
      return withItems(node, this.dialect === 'strings' ? items : this.combineEntries(items as Entry[]))
    }
    // The items of `!!pairs` and `!!omap` are entries.
    for (const item of node.items)
      items.push(item instanceof Pair ? this.resolveEntry(item, depth + 1) : this.resolveValue(item as Node, depth + 1))
    return withItems(node, items)
  }

  private resolveValue(written: Node | null, depth: number): Node | null {
    const node = this.resolve(written, depth)
    const isFinite = !isScalar(node) || typeof node.value !== 'number' || Number.isFinite(node.value)
    if (!isFinite && this.dialect === 'kubectl') throw refuse('not-finite', written)
    return node
  }

  private resolveEntry(entry: Entry, depth: number): Entry {
    const key = this.resolveKey(entry.key, depth)
    const value = this.resolveValue(entry.value, depth)
    // go-yaml takes a list of maps only if it is written out.
    if (isAlias(entry.value) && isSeq(value) && isMergeKey(key) && this.dialect === 'kubectl')
      throw refuse('bad-merge', entry.value)
    return key === entry.key && value === entry.value ? entry : new Pair(key, value)
  }

  private resolveKey(written: Node | null, depth: number): Node | null {
    const key = this.resolve(written, depth)
    if (this.dialect !== 'kubectl') return key
    if (!isScalar(key)) throw refuse('collection-key', written)
    if (key.value === null) throw refuse('null-key', written)
    const { source = '', range = null } = key
    const name = formatGoKey(key.value, source)
    return name === key.value ? key : Object.assign(new Scalar(name), { range, source })
  }

  /** Returns one entry for each key, and those of merged maps in place of `<<`. */
  private combineEntries(entries: readonly Entry[]): Entry[] {
    const own = new Set<unknown>()
    const combined = new Map<unknown, Entry>()
    for (const entry of entries) {
      if (isMergeKey(entry.key)) {
        for (const merged of listMergedEntries(entry)) {
          const name = getName(merged)
          if (this.dialect === 'kubectl' || !own.has(name)) combined.set(name, merged)
        }
        continue
      }
      const name = getName(entry)
      if (own.has(name) && this.dialect === 'config') throw refuse('repeated-key', entry.key)
      if (own.has(name)) this.repeatedKeys.push(entry as RepeatedKey)
      own.add(name)
      combined.set(name, entry)
    }
    return [...combined.values()]
  }
}

const getName = ({ key }: Entry): unknown => (isScalar(key) ? key.value : key)

/** Of several maps the first takes precedence, so its entries come last. */
function listMergedEntries({ key, value }: Entry): Entry[] {
  const maps = isSeq(value) ? value.items.toReversed() : [value]
  if (!maps.every(isMap)) throw refuse('bad-merge', key)
  return maps.flatMap((map) => map.items as Entry[])
}
