# Generated from the tables of conditions by "npx tsx spec-tests/core/daemon/monitoring/write.ts".
# Each code is an alert of its own, with the labels "code" and "severity". That includes the codes of your plugins.
groups:
  - name: chorale
    rules:
      - alert: ChoraleCritical
        expr: chorale_warning{severity="critical"} == 1
        for: 1m
        annotations:
          summary: '{{ $labels.code }} on {{ $labels.instance }}'
          description: >-
            Work is down, or data or mutual exclusion is at risk.
            Run "chorale status" there, and see {{ $labels.code }} in docs/reference/warnings.md.
      - alert: ChoraleWarning
        expr: chorale_warning{severity="warning"} == 1
        for: 5m
        annotations:
          summary: '{{ $labels.code }} on {{ $labels.instance }}'
          description: >-
            The cluster works, but needs a repair.
            Run "chorale status" there, and see {{ $labels.code }} in docs/reference/warnings.md.
      - alert: ChoraleInfo
        expr: chorale_warning{severity="info"} == 1
        for: 60m
        annotations:
          summary: '{{ $labels.code }} on {{ $labels.instance }}'
          description: >-
            Planned work, or a state that usually ends by itself.
            Run "chorale status" there, and see {{ $labels.code }} in docs/reference/warnings.md.
      - alert: ChoraleDown
        expr: up{job="chorale"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} does not answer, so its warnings are unknown'
