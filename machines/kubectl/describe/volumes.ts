/** Describes the volumes of a pod or a template (`describeVolumes` in kubectl/pkg/describe). */
import type { core } from '#protocol/objects'
import { describeContent } from './generic.ts'
import { field, fields, indent, type Lines } from './layout.ts'

export function describeVolumes(volumes: readonly core.Volume[] = [], isTemplate = false): Lines {
  const [title, nameMargin] = isTemplate ? ['  Volumes', '   '] : ['Volumes', '  ']
  if (volumes.length === 0) return field(title, '<none>')
  return [
    `${title}:`,
    volumes.map(({ name, ...source }) => [`${nameMargin}${name}:`, indent(indent(describeSource(source)))]),
  ]
}

function describeSource(source: Omit<core.Volume, 'name'>): Lines {
  const { emptyDir, hostPath, secret, configMap, persistentVolumeClaim: claim, nfs, downwardAPI, projected } = source
  if (emptyDir)
    return fields({
      Type: "EmptyDir (a temporary directory that shares a pod's lifetime)",
      Medium: emptyDir.medium,
      SizeLimit: emptyDir.sizeLimit ?? '<unset>',
    })
  if (hostPath)
    return fields({ Type: 'HostPath (bare host directory volume)', Path: hostPath.path, HostPathType: hostPath.type })
  if (secret)
    return fields({
      Type: 'Secret (a volume populated by a Secret)',
      SecretName: secret.secretName,
      Optional: secret.optional === true,
    })
  if (configMap)
    return fields({
      Type: 'ConfigMap (a volume populated by a ConfigMap)',
      Name: configMap.name,
      Optional: configMap.optional === true,
    })
  if (claim)
    return fields({
      Type: 'PersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)',
      ClaimName: claim.claimName,
      ReadOnly: claim.readOnly === true,
    })
  if (nfs)
    return fields({
      Type: 'NFS (an NFS mount that lasts the lifetime of a pod)',
      Server: nfs.server,
      Path: nfs.path,
      ReadOnly: nfs.readOnly === true,
    })
  if (downwardAPI) {
    const items = downwardAPI.items?.map(
      ({ fieldRef, resourceFieldRef, path }) => `${fieldRef?.fieldPath ?? resourceFieldRef?.resource} -> ${path}`,
    )
    return [field('Type', 'DownwardAPI (a volume populated by information about the pod)'), 'Items:', indent(items)]
  }
  if (projected)
    return [
      field('Type', 'Projected (a volume that contains injected data from multiple sources)'),
      projected.sources?.map(describeProjection),
    ]
  return describeContent(source)
}

function describeProjection(projection: core.VolumeProjection): Lines {
  const { secret, configMap, downwardAPI, serviceAccountToken } = projection
  if (secret) return fields({ SecretName: secret.name, SecretOptionalName: secret.optional ?? '<nil>' })
  if (configMap) return fields({ ConfigMapName: configMap.name, ConfigMapOptional: configMap.optional ?? '<nil>' })
  if (serviceAccountToken) return field('TokenExpirationSeconds', serviceAccountToken.expirationSeconds)
  return downwardAPI ? field('DownwardAPI', true) : describeContent(projection)
}
