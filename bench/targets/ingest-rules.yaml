# Ten typical ingest rules. Each applies to all streams, and the drop rules only count, so that no saving hides their cost.
rules:
  - {name: health, match: '{app=~".+"} |= "/healthz"', action: drop, dry_run: true}
  - {name: probes, match: '{app=~".+"} |~ "kube-probe|ELB-HealthChecker"', action: drop, dry_run: true}
  - {name: images, match: '{app=~".+"} |> "<_>GET /static/<_> 200 <_>"', action: drop, keep: 0.01, dry_run: true}
  - {name: connections, match: '{app=~".+"} |= "Accepted" != "error"', action: drop, dry_run: true}
  - {name: debug, match: '{app=~".+"} | detected_level="debug"', action: drop, keep: 0.1, dry_run: true}
  - {name: cards, match: '{app=~".+"}', action: mask, detect: [card]}
  - {name: addresses, match: '{app=~".+"}', action: mask, detect: [email]}
  - {name: tokens, match: '{app=~".+"}', action: mask, detect: [bearer]}
  - {name: passwords, match: '{app=~".+"}', action: mask, regex: '(?i)password=(\S+)'}
  - {name: keys, match: '{app=~".+"}', action: mask, regex: '"api_key":"([^"]+)"'}
