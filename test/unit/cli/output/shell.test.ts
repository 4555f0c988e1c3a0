import { expect, test, vi } from 'vitest'
import { formatEnvironmentAssignment, quoteForShell } from '#cli/output/shell'

function onEachSystem(format: () => string): string[] {
  return (['linux', 'win32'] as const).map((platform) => {
    const spy = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
    const text = format()
    spy.mockRestore()
    return text
  })
}

test.each([
  ['k8s/web.yaml', 'k8s/web.yaml', 'k8s/web.yaml'],
  ['a=1,b=2', 'a=1,b=2', '"a=1,b=2"'],
  ['C:\\my results\\a.json', "'C:\\my results\\a.json'", '"C:\\my results\\a.json"'],
  ["it's", "'it'\\''s'", `"it's"`],
  ["$(it's)", "'$(it'\\''s)'", "'$(it''s)'"],
  ['\u201d;\u2019', "'\u201d;\u2019'", "'\u201d;\u2019\u2019'"],
  ['k8s\\', "'k8s\\'", "'k8s\\'"],
])('%s is quoted for a POSIX shell and for Windows', (argument, posix, windows) => {
  expect(onEachSystem(() => quoteForShell(argument))).toEqual([posix, windows])
})

test("a variable is set in the syntax of the system's shell", () => {
  expect(onEachSystem(() => formatEnvironmentAssignment('A', 'a b'))).toEqual(["export A='a b'", "$env:A = 'a b'"])
})
