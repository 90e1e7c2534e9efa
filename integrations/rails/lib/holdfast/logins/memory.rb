# frozen_string_literal: true

require 'monitor'
require 'set'

module Holdfast
  module Logins
    # The stand-in for `Server` in tests and development. It admits every login that it has not ended itself, so that
    # test helpers work and a restart logs nobody out.
    class Memory
      Entry = Struct.new(:user, :value, :created_ms, :used_ms, :ends_ms, :state, :record, :addresses, :moved_ms)
      # A user's pending logins and machines together.
      NON_DEVICES_MAX = 100
      ADDRESSES_MAX = 3
      ADDRESS_INTERVAL_MS = 60_000
      TRANSITION_KEY = /login:t\h{31}\z/

      def initialize
        @entries = {}
        @ended = Set.new
        @markers = Set.new
        @monitor = Monitor.new
      end

      def create(records)
        @monitor.synchronize do
          records.each do |record|
            make_room(record) if record.state
            @entries[record.key] = entry(record.user, record)
          end
        end
      end

      def check(checks)
        @monitor.synchronize do
          checks.map do |key, user, ttl_ms, address|
            next false unless admit(key, user)

            promote(key) unless ttl_ms
            add_address(@entries[key], address) if address
            true
          end
        end
      end

      def rename(key, new_key, user)
        @monitor.synchronize do
          next false unless admit(key, user)

          @entries[new_key] = @entries[key] || entry(user)
          delete(key)
        end
      end

      def delete(key, _reason = nil)
        @monitor.synchronize do
          @entries.delete(key)
          TRANSITION_KEY.match?(key) || !@ended.add?(key).nil?
        end
      end

      def delete_user(user, prefix, _reason, except = nil)
        @monitor.synchronize { (entries(user, prefix).keys - [except]).count { |key| delete(key) } }
      end

      def list(user, prefix)
        rows = @monitor.synchronize { entries(user, prefix) }
        rows.map { |key, one| [key, one.created_ms, one.used_ms, one.value, nil, one.state, one.addresses] }
            .sort_by(&:second)
      end

      def set?(key) = @markers.include?(key)
      def set(key) = @markers.add(key)

      private

      def now_ms = Time.now.to_r * 1000

      def entry(user, record = nil)
        ends_ms = now_ms + (record&.lifetime_ms || Float::INFINITY)
        Entry.new(user, record&.value || '{}', now_ms, now_ms, ends_ms, record&.state, record,
                  [*record&.address.presence], 0)
      end

      def add_address(entry, address)
        return if entry.addresses.include?(address) || now_ms - entry.moved_ms < ADDRESS_INTERVAL_MS

        entry.addresses = [address, *entry.addresses].first(ADDRESSES_MAX)
        entry.moved_ms = now_ms
      end

      def entries(user, prefix)
        @entries.select { |key, one| one.user == user && key.start_with?(prefix) && one.ends_ms > now_ms }
      end

      def make_room(record)
        others = entries(record.user, record.limit_prefix).select { |_, one| one.state }
        evict(others, NON_DEVICES_MAX - 1) { |one| one.record.agent == record.agent }
      end

      # Makes a pending login a device. Its limit counts the devices and the older pending logins.
      def promote(key)
        own = @entries[key]
        return unless own&.state == 'pending'

        all = entries(own.user, own.record.limit_prefix)
        older = all.keys.take_while { |other| other != key }
        counted = all.select { |other, one| one.state.nil? || (one.state == 'pending' && older.include?(other)) }
        evict(counted, own.record.limit - 1) { |one| one.state == 'pending' } if own.record.limit
        own.state = nil
      end

      # The entries for which the block is true go first, and among equals, the least recently used one.
      def evict(candidates, kept)
        ranked = candidates.sort_by { |_, one| [yield(one) ? 0 : 1, one.used_ms] }
        ranked.reverse.drop(kept).each { |(key, _)| delete(key) }
      end

      def admit(key, user)
        return true if TRANSITION_KEY.match?(key)
        return false if @ended.include?(key)

        one = @entries[key] ||= entry(user)
        one.used_ms = now_ms
        one.user == user && one.ends_ms > now_ms
      end
    end
  end
end
