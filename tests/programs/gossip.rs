// broadcast, right: a thread sends all values to all nodes, in the random order of a HashSet.
use std::collections::HashSet;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The text after a field's name, up to one of these characters.
fn field<'a>(line: &'a str, name: &str, ends: &str) -> &'a str {
    let rest = line.split_once(&format!("\"{name}\":")).map_or("", |parts| parts.1);
    rest.trim_start_matches([' ', '"', '[']).split(|c| ends.contains(c)).next().unwrap()
}

fn listed(known: &Mutex<HashSet<u64>>) -> String {
    format!("\"messages\":{:?}", known.lock().unwrap().iter().collect::<Vec<_>>())
}

fn main() {
    let known = Arc::new(Mutex::new(HashSet::new()));
    for line in std::io::stdin().lines().map(Result::unwrap) {
        let (src, me, kind) = (field(&line, "src", "\""), field(&line, "dest", "\""), field(&line, "type", "\""));
        let values = field(&line, "messages", "]").split(',').chain([field(&line, "message", ",}")]);
        known.lock().unwrap().extend(values.filter_map(|value| value.trim().parse::<u64>().ok()));
        if kind == "init" {
            let nodes: Vec<String> = field(&line, "node_ids", "]").split(',').map(|n| n.replace('"', "")).collect();
            let (known, me, began) = (known.clone(), me.to_string(), Instant::now());
            std::thread::spawn(move || loop {
                std::thread::sleep(Duration::from_millis(300));
                let body = format!("\"type\":\"gossip\",\"age\":{},{}", began.elapsed().as_nanos(), listed(&known));
                for node in nodes.iter().filter(|node| **node != me) {
                    println!("{{\"src\":\"{me}\",\"dest\":\"{node}\",\"body\":{{{body}}}}}");
                }
            });
        }
        if kind != "gossip" {
            let (id, more) = (field(&line, "msg_id", ",}"), if kind == "read" { listed(&known) + "," } else { "".into() });
            let body = format!("{more}\"type\":\"{kind}_ok\",\"in_reply_to\":{id}");
            println!("{{\"src\":\"{me}\",\"dest\":\"{src}\",\"body\":{{{body}}}}}");
        }
    }
}
