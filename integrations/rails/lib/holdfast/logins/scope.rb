# frozen_string_literal: true

module Holdfast
  module Logins
    # A kind of user with records of its own. This class is for hand-made logins, which keep the ID in the session.
    class Scope
      attr_reader :name, :records

      def initialize(name, records, session_key)
        @name = name
        @records = records
        @session_key = session_key.to_s
      end

      # The session's key for the gem's own part of a login.
      def field = "holdfast.#{name}.login"
      def session_keys = [@session_key, field]
      def logged_in?(session) = !session[@session_key].nil?
      def user_in(session) = (Login.user_id(session[@session_key]) if logged_in?(session))
      def model = ENV.fetch('MODEL') { name.to_s.camelize }.constantize
      def cookie_name = "remember_#{name}_holdfast"
      def cookie_options = Rails.configuration.session_options.slice(:path, :domain, :secure)

      # Whether the framework would log the user in again without the session.
      def remembered?(_request) = false

      # Puts a remembered user into the session.
      def resume(session, user)
        session[@session_key] = user.respond_to?(:to_key) ? user.to_key.first : user
      end

      # Makes the framework forget what it has cached about the user, or deletes its "remember me" cookie.
      def forget_user(_request) = nil
      def forget_cookie(_request) = nil
    end
  end
end
