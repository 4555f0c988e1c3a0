import { expect, test } from 'vitest'
import { splitHelmLine } from '#runtime/cluster/helm/command-line'
import { redactHelmLine } from '#runtime/cluster/helm/credentials'

test.each([
  ['--set a=b,db.password=x,y,c=d', 'a=b,db.password=<redacted>,c=d', 'x,y'],
  ['--set-string=url=postgres://u:x@db', '--set-string=url=<redacted>', 'postgres://u:x@db'],
  ["--set 'token=x\\,y'", 'token=<redacted>', 'x,y'],
  ["--set 'tokens={x,y}'", 'tokens=<redacted>', 'y'],
  ['--set-literal token=x,a=b', "token=<redacted>'", 'x,a=b'],
  [`--set-json 'db={"a":1,"password":"x"}'`, 'db=<redacted>', 'x'],
  [`--set-json '{"env":[{"name":"DB_PASSWORD","value":"x"}]}'`, "--set-json '<redacted>'", 'x'],
  ['--set env[0].value=x,env[1].value=y --set env[0].name=DB_PASSWORD', 'value=<redacted>,env[1].value=y', 'x'],
])('redacts %s', (flag, expected, value) => {
  const { title, credentials } = redactHelmLine(splitHelmLine(`install a b ${flag}`))
  expect(title).toContain(expected)
  expect(credentials).toContain(value)
})
