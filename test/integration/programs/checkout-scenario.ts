/** Two programs that talk to each other. It has no imports of values, so that it runs unchanged in a browser. */
import type { Cluster } from '#runtime/public-api/index'

export const PASSWORD = 'correct-horse-battery'

const MANIFESTS = `
{apiVersion: v1, kind: Secret, metadata: {name: shop}, stringData: {PASSWORD: ${PASSWORD}}}
---
{apiVersion: v1, kind: Service, metadata: {name: payments}, spec: {selector: {app: payments}, ports: [{port: 80, targetPort: 8080}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: payments, labels: {app: payments}}, spec: {containers: [{name: main, image: payments}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: checkout}, spec: {containers: [{name: main, image: checkout, envFrom: [{secretRef: {name: shop}}]}]}}`

export function runCheckoutScenario(cluster: Cluster): void {
  cluster.apply(MANIFESTS)
  cluster.runUntil((c) => c.pod('checkout').machine('checkout')?.context.charges === 2)
}
