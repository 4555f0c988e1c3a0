// The parser is a native addon, which works in the thread pool.
import { setTimeout as sleep } from 'node:timers/promises'
import { parseAstAsync } from 'rolldown/parseAst'

process.on('beforeExit', () => console.log('beforeExit'))
for (const text of ['a', 'b']) {
  console.log((await parseAstAsync(`${text};`.repeat(10_000))).type, performance.now())
  await sleep(1000)
}
