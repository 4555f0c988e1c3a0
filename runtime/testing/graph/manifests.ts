/**
 * Builds the small manifests of the sample runs in runs/, which are the scenarios from which `createMachineModel`
 * records realistic events for the built-in machines.
 */
import type { ApiObject } from '#protocol/objects'

export const buildObject = (
  apiVersion: string,
  kind: string,
  name: string,
  fields: object = {},
  metadata: object = {},
) => ({ apiVersion, kind, metadata: { name, ...metadata }, ...fields }) as ApiObject

/** Builds a pod template with the label `app` and one container. */
export const buildTemplate = (app: string, container: object = {}, spec: object = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'app', image: 'example.com/app:1', ...container }], ...spec },
})

export const buildPod = (name: string, container: object = {}, spec: object = {}): ApiObject =>
  buildObject('v1', 'Pod', name, { spec: buildTemplate(name, container, spec).spec }, { labels: { app: name } })

export const buildWorkload = (kind: string, name: string, spec: object = {}): ApiObject =>
  buildObject('apps/v1', kind, name, {
    spec: { selector: { matchLabels: { app: name } }, template: buildTemplate(name), ...spec },
  })

export const buildService = (name: string, spec: object = {}): ApiObject =>
  buildObject('v1', 'Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } })

export const buildClaimSpec = (storage = '1Gi') => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage } },
})
