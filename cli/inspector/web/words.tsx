import { shortenGeneratedNames } from '#runtime/inspection/pictures/rows/names'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'

interface WordsProps {
  readonly text: string
  /** Gives the pods and ReplicaSets of this trace their short names, with the full name as a tooltip. */
  readonly trace?: ClusterTrace
  /** A command keeps its real names, so that it can be copied and run. */
  readonly isCommand?: boolean
}

/** Shows text whose lines break at spaces and slashes, and not at the hyphen of a name such as `node-2`. */
export function Words({ text, trace, isCommand }: WordsProps) {
  // The names are the captured parts, which have the odd indexes.
  const parts = text.split(/(?<![^\s/])([^\s/-]*-[^\s/]*\/?)/)
  const renderName = (full: string) => {
    const short = trace === undefined || isCommand ? full : shortenGeneratedNames(trace, full)
    return (
      <span class="word" title={short === full ? undefined : full.replace(/[,:;/?.]$/, '')}>
        {short}
      </span>
    )
  }
  return <>{parts.map((word, i) => (i % 2 === 1 ? renderName(word) : word))}</>
}
