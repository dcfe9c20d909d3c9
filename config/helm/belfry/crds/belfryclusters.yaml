apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: belfryclusters.belfry.internal
spec:
  group: belfry.internal
  scope: Namespaced
  names: {kind: BelfryCluster, plural: belfryclusters, singular: belfrycluster}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Replicas, type: integer, jsonPath: .spec.replicas}
        - {name: Leader, type: string, jsonPath: .status.leader}
        - {name: Available, type: string, jsonPath: '.status.conditions[?(@.type=="Available")].status'}
        - {name: State, type: string, jsonPath: '.status.conditions[?(@.type=="Reconciled")].reason'}
        - {name: Message, type: string, jsonPath: '.status.conditions[?(@.type=="Reconciled")].message'}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              required: [image, replicas, storage, server]
              properties:
                image:
                  description: The image of the servers and agents.
                  type: string
                  minLength: 1
                replicas:
                  description: The number of servers.
                  type: integer
                  minimum: 1
                  maximum: 64
                  x-kubernetes-validations:
                    - {rule: self != 2, message: two servers tolerate no failure; use 1 or at least 3}
                storage:
                  description: The volume of each server.
                  type: object
                  required: [size]
                  properties:
                    size: {type: string, maxLength: 32}
                    storageClassName: {type: string, maxLength: 253}
                  x-kubernetes-validations:
                    - {rule: self == oldSelf, message: storage is immutable; resize the PersistentVolumeClaims instead}
                config:
                  description: Configuration keys of the servers, such as server.retention.
                  type: object
                  additionalProperties: {type: string}
                server:
                  description: The pod template of the servers. Its first container is Belfry.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                agent:
                  description: The pod template of the agents. Without it, no agents run.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              properties:
                observedGeneration: {type: integer}
                leader: {type: string}
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      pod: {type: string}
                      node: {type: integer}
                      voter: {type: boolean}
                      healthy: {type: boolean}
                      upToDate: {type: boolean}
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type: {type: string}
                      status: {type: string}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer}
                      lastTransitionTime: {type: string, format: date-time}
