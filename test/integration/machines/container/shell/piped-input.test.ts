/** A shell that receives its script one line at a time. */
import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { emptyFileSystem } from '#machines/container/files'
import { closeTerminal, sendTerminalInput, startExecProcess, startShell } from '#machines/container/shell/shell'
import { BUSYBOX } from '#test/support/busybox'
import { skipUnlessInstalled } from '#test/support/prerequisites'

function runLineByLine(script: string) {
  const environment = { directory: '/', variables: {} }
  const container = { hostname: 'box', image: 'busybox', files: emptyFileSystem, hasOtherPrograms: false, now: 0 }
  const [idle] = startShell({ ...container, ...environment, argv: ['sleep', 'infinity'] })
  const [started, , pid] = startExecProcess(idle, 0, { ...environment, argv: ['sh'], isStdinOpen: true })
  let state = started
  const outputs = script.split(/(?<=\n)/).map((line) => {
    const [next, output] = sendTerminalInput(state, 0, pid, line)
    state = next
    return output
  })
  outputs.push(closeTerminal(state, 0, pid)[1])
  const replies = outputs.flatMap(({ prompted, finished }) => [...prompted, ...finished])
  return {
    stdout: replies.map(({ stdout }) => stdout).join(''),
    status: outputs.flatMap(({ finished }) => finished)[0]?.exitCode,
  }
}

test.for([
  'if\nfalse\nthen\necho a\nelif\nfalse\nthen\n\necho b\nelse\n# c\necho c\nfi\necho end',
  'while\nfalse\ndo\necho a\ndone\nuntil true; do\necho b\ndone\n',
  'for i\nin a b\ndo\necho $i\ndone\nfor i\ndo\necho c\ndone\n',
  'case b\nin\na)\necho a\n;;\n(b|c)\necho b;;\n*) echo c\nesac\n',
  'f()\n{\necho a\n}\nfunction g\n{\necho b\n}\ng; f\n',
  'false && (\necho a\n)\nfalse && {\n(\necho b\n)\n}\n',
  'false &&\n\n# a\necho a ||\necho b |\ntr b c\n',
  "echo \"a\n\nb\" 'c\nfi' $'d\ne'\n",
  'echo $(\necho a\n) `\necho b\n` $((1 +\n2)) "$(if false; then\necho c\nfi\n)"\n',
  'echo ${a:-b\nc}\n',
  'echo $(case a in\na) echo a;;\nesac\n)\n',
  'ec\\\nho a \\\nb\necho c # \\\necho d \\\\\necho e >\\\n/dev/null\n',
  'for \\\ni in a \\\nb; do echo $i; done\ncase \\\na in a|\\\nb) echo a;; esac\n',
  "cat <<A; cat <<-'B'\n\nit's\nA\n\t$b\n\tB\necho end\n",
  'cat <<E |\na\nE\ntr a b\n',
  'cat <<E\n$(\necho a\n)\nE\n',
  'if false; then\ncat <<E\nfi\nE\necho a\nfi\n',
  'a=$(cat <<E\n)\nE\n)\necho "$a"\n',
  'false\nif [ $? = 1 ]\nthen exit 3\nfi\n',
  'echo a\nif true; then\necho b\n',
  'echo a\necho "b\n',
  'echo a \\\n',
  'if false; then\ndone\necho a\nfi\n',
])('%j runs as in BusyBox', (script, context) => {
  skipUnlessInstalled(context, 'busybox', BUSYBOX !== undefined)
  const { stdout, status } = spawnSync(BUSYBOX as string, ['sh'], { input: script, encoding: 'utf8' })
  expect(runLineByLine(script)).toEqual({ stdout, status })
})
