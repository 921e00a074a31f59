// See server.cluster.
use std::io::{BufRead, BufReader, Result, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;

static TOTAL: Mutex<u64> = Mutex::new(0);

fn add(amount: u64) -> u64 {
    let mut total = TOTAL.lock().unwrap();
    *total += amount;
    *total
}

fn serve(peer: TcpStream) -> Result<()> {
    for line in BufReader::new(&peer).lines() {
        let reply = format!("{}\n", add(line?.parse().unwrap()));
        (&peer).write_all(reply.as_bytes())?;
    }
    Ok(())
}

fn main() -> Result<()> {
    for peer in TcpListener::bind("0.0.0.0:7000")?.incoming().flatten() {
        std::thread::spawn(move || serve(peer));
    }
    Ok(())
}
