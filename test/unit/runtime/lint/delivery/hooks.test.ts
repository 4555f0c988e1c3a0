import { expect, test } from 'vitest'
import { lint } from '../lint.ts'

test.each([
  ['HookFailed', 1],
  ['BeforeHookCreation', 0],
])('a hook has the delete policy %s', (policy, count) => {
  const hook = `
apiVersion: v1
kind: Pod
metadata:
  name: migrate
  annotations: { argocd.argoproj.io/hook: PreSync, argocd.argoproj.io/hook-delete-policy: ${policy} }
spec: { restartPolicy: Never, containers: [{ name: main, image: shop/migrate:1 }] }`
  expect(lint('leftover-hook', hook)).toHaveLength(count)
})
