/** Breaks one line of text at spaces into lines of at most `columns` characters. A longer word stays whole. */
export const wrapWords = (text: string, columns: number): string[] =>
  text.match(new RegExp(`\\S.{0,${columns - 1}}(?= |$)|\\S+`, 'gs')) ?? []
