/** `npm run bench -- models`: runs each sound model and each of its mistakes, and prints a table in Markdown. */
import { Command, Option } from '@commander-js/extra-typings'
import { formatDiagnostics } from 'kube-orrery/testing'
import { printHeader, printRow } from '../table.ts'
import { APPLICATIONS } from './catalogue.ts'
import { runMistake } from './outcome.ts'

const { only } = new Command('npm run bench -- models')
  .addOption(new Option('--only <models...>', 'the models to run').choices(APPLICATIONS.map(({ name }) => name)))
  .parse()
  .opts()
const selected = APPLICATIONS.filter(({ name }) => only?.includes(name) ?? true)
const soundModelDiagnostics: string[] = []
let caught = 0

printHeader('Model', 'Mistake', 'Expected effect', 'Outcome')
for (const application of selected) {
  const verdict = await application.run()
  printRow(application.name, 'none', '', verdict.status)
  if (!verdict.ok) process.exitCode = 1
  const diagnostics = formatDiagnostics(verdict)
  if (diagnostics !== '') soundModelDiagnostics.push(`${application.name}: ${diagnostics}`)

  for (const mistake of application.mistakes) {
    const outcome = await runMistake(application, mistake, verdict)
    printRow(application.name, mistake.name, mistake.effect, outcome)
    if (outcome !== 'missed') caught += 1
  }
}

const total = selected.flatMap(({ mistakes }) => mistakes).length
console.log(`\n${caught} of ${total} mistakes fail or get a warning with the expected symptom.`)
console.log(
  `${selected.length - soundModelDiagnostics.length} of ${selected.length} sound models pass without a warning.`,
)
for (const diagnostics of soundModelDiagnostics) console.log(diagnostics)
